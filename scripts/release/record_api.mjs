// Usage: node scripts/release/record_api.mjs RUSTDOC_JSON RELEASE DIRECTORY
//
// Writes the public paths, members and signatures of a release into DIRECTORY. scripts/release/record_release.sh runs it.

import { readFileSync, writeFileSync } from "node:fs";

/** The version of rustdoc's JSON format that Rust 1.100 writes. */
const FORMAT = 61;
/** Traits that stable Rust cannot name, or that are not part of the compatibility promise. */
const IGNORED_TRAITS = /^(Drop|Freeze|(Ref)?UnwindSafe|StructuralPartialEq|TrivialClone|(Unsafe)?Unpin)$/;
const PRELUDE = /^(Box|Clone|Copy|Default|Fn|FnMut|FnOnce|From|Into|Option|(Partial)?(Eq|Ord)|Send|String|Sync|Vec)$/;

const [file, release, directory] = process.argv.slice(2);
const { index, paths: definitions, root, format_version: format } = JSON.parse(readFileSync(file, "utf8"));
if (format !== FORMAT) throw new Error(`${file} has format ${format} instead of ${FORMAT}: use Rust 1.100`);

const paths = new Set();
/** The preferred public path of each item, by id. */
const names = new Map();
const members = new Set();
/** The type that `Self` stands for in the item that is being written. */
let selfType = "";

/**
 * Splits a Rust enum in serde's representation.
 * @param {any} value
 * @returns {[string, any]} the variant and its data
 */
function variant(value) {
  return typeof value === "string" ? [value, null] : Object.entries(value)[0];
}

/**
 * Lists a module's public items, with re-exports resolved. A glob does not override a name in the same namespace.
 * @param {any} module
 * @returns {{name: string, id: number, isAlias: boolean}[]}
 */
function exportsOf(module) {
  const items = module.inner.module.items.map((id) => index[id]).filter((item) => item.visibility === "public");
  const named = items
    .filter((item) => !item.inner.use?.is_glob)
    .map((item) => item.inner.use ?? item)
    .map(({ name, id }) => ({ name, id, isAlias: false }));
  const globbed = items
    .filter((item) => item.inner.use?.is_glob)
    .flatMap((item) => exportsOf(index[item.inner.use.id]))
    .filter((a) => !named.some((b) => a.name === b.name && !index[a.id]?.inner.module === !index[b.id]?.inner.module));
  return [...named, ...globbed.map((entry) => ({ ...entry, isAlias: true }))];
}

/** Fills `paths` and `names`. Current paths are preferred to the aliases of src/compat, and short ones to long ones. */
function collectPaths() {
  const [current, aliases] = [[{ path: "syncnet", id: root }], []];
  for (const queue of [current, aliases]) {
    for (const { path, id } of queue) {
      if (id !== root) paths.add(path);
      if (index[id]?.crate_id !== 0) continue;
      if (!names.has(id)) names.set(id, path);
      for (const entry of index[id].inner.module ? exportsOf(index[id]) : []) {
        (entry.isAlias ? aliases : queue).push({ path: `${path}::${entry.name}`, id: entry.id });
      }
    }
  }
}

/**
 * Returns a path by which another crate can name an item, or `_` if there is none.
 * @param {number} id
 * @returns {string}
 */
function nameOf(id) {
  if (names.has(id)) return names.get(id).replace("syncnet", "s");
  if (!definitions[id]?.crate_id) return "_";
  // rustdoc reports where an item is defined, which is often a private module.
  const [crate, ...modules] = definitions[id].path;
  const name = modules.pop();
  if (!["std", "core", "alloc"].includes(crate)) {
    const module = modules.slice(0, 1).filter((first) => ["net", "event", "de", "tz"].includes(first));
    return [crate.replace(/_core$/, "").replace("rustls_", "rustls::"), ...module, name].join("::");
  }
  if (PRELUDE.test(name) || modules[0] === "result") return name;
  return ["std", ...modules.slice(0, ["atomic", "mpsc", "fd"].includes(modules[1]) ? 2 : 1), name].join("::");
}

/**
 * @param {string[]} list
 * @returns {string}
 */
function angled(list) {
  return list.length > 0 ? `<${list.join(", ")}>` : "";
}

/**
 * Formats the path of a type or trait with its generic arguments.
 * @param {any} path
 * @returns {string}
 */
function formatPath({ id, args }) {
  const name = nameOf(id);
  if (name === "_" || !args) return name;
  if (args.parenthesized) return name + formatCallable(args.parenthesized.inputs, args.parenthesized.output);
  const { args: values, constraints } = args.angle_bracketed;
  const list = values.map((value) => value.lifetime ?? value.const?.expr ?? formatType(value.type));
  return name + angled([...list, ...constraints.map((c) => `${c.name} = ${formatType(c.binding.equality.type)}`)]);
}

/**
 * @param {any[]} inputs
 * @param {any} output
 * @returns {string}
 */
function formatCallable(inputs, output) {
  return `(${inputs.map(formatType).join(", ")})${output ? ` -> ${formatType(output)}` : ""}`;
}

/**
 * @param {any[]} bounds
 * @returns {string}
 */
function formatBounds(bounds) {
  const texts = bounds.map(({ outlives, trait_bound: bound }) => {
    if (!bound) return outlives;
    const binder = angled(bound.generic_params.map(({ name }) => name));
    return (binder && `for${binder} `) + (bound.modifier === "maybe" ? "?" : "") + formatPath(bound.trait);
  });
  return texts.filter(Boolean).join(" + ");
}

/**
 * @param {any} type
 * @returns {string}
 */
function formatType(type) {
  const [kind, data] = variant(type);
  switch (kind) {
    case "primitive":
      return data === "never" ? "!" : data;
    case "generic":
      return data === "Self" ? selfType : data;
    case "resolved_path":
      return formatPath(data);
    case "tuple":
      return `(${data.map(formatType).join(", ")}${data.length === 1 ? "," : ""})`;
    case "slice":
      return `[${formatType(data)}]`;
    case "array":
      return `[${formatType(data.type)}; ${data.len}]`;
    case "borrowed_ref":
      return `&${data.lifetime ? `${data.lifetime} ` : ""}${data.is_mutable ? "mut " : ""}${formatType(data.type)}`;
    case "impl_trait":
      return `(impl ${formatBounds(data)})`;
    case "dyn_trait":
      return `(dyn ${formatBounds([...data.traits.map((b) => ({ trait_bound: b })), { outlives: data.lifetime }])})`;
    case "function_pointer":
      return `fn${formatCallable(
        data.sig.inputs.map(([, input]) => input),
        data.sig.output,
      )}`;
    case "qualified_path":
      return `<${formatType(data.self_type)} as ${formatPath(data.trait)}>::${data.name}`;
    default:
      throw new Error(`cannot format the type ${JSON.stringify(type)}`);
  }
}

/**
 * Merges the generics of an item and its parents.
 * @param {any[]} scopes
 * @returns {{parameters: string[], clause: string}}
 */
function formatGenerics(scopes) {
  const declared = scopes.flatMap(({ params }) => params).filter(({ kind }) => !kind.type?.is_synthetic);
  declared.sort((a, b) => Number(!a.kind.lifetime) - Number(!b.kind.lifetime));
  const parameters = declared.map(({ name, kind }) => {
    if (kind.const) return `const ${name}: ${formatType(kind.const.type)}`;
    const bounds = kind.lifetime?.outlives.join(" + ") ?? formatBounds(kind.type.bounds);
    return bounds ? `${name}: ${bounds}` : name;
  });
  const predicates = scopes
    .flatMap((scope) => scope.where_predicates)
    .map(({ bound_predicate: { type, bounds } }) => `${formatType(type)}: ${formatBounds(bounds)}`);
  return { parameters, clause: predicates.length > 0 ? ` where ${predicates.join(", ")}` : "" };
}

/**
 * Writes a function with the released signature that calls the current one. Types without a public path are inferred.
 * @param {string} path
 * @param {any} item
 * @param {any[]} scopes
 * @returns {string}
 */
function checkFunction(path, { sig, generics, header }, scopes) {
  const inferred = /(?<!')\b_\b/;
  const { parameters, clause } = formatGenerics([...scopes, generics]);
  const inputs = sig.inputs.map(([, type]) => formatType(type));
  let output = sig.output ? formatType(sig.output) : "()";
  // A free function has no receiver, so the lifetime that the result borrows from it needs a name.
  if (sig.inputs[0]?.[0] === "self" && /^&(?!')/.test(inputs[0]) && /&(?!')|'_/.test(output)) {
    parameters.unshift("'this");
    inputs[0] = inputs[0].replace("&", "&'this ");
    output = output.replace(/&(?!')/g, "&'this ").replace(/'_/g, "'this");
  }
  const declared = inputs.flatMap((type, n) => (inferred.test(type) ? [] : [`a${n}: ${type}`]));
  const values = inputs.map((type, n) => (inferred.test(type) ? `None::<${type}>.unwrap()` : `a${n}`));
  const head = `${header.is_const ? "const " : ""}fn f${angled(parameters)}(${declared.join(", ")})`;
  const call = `${path}(${values.join(", ")})`;
  if (inferred.test(output)) return `${head}${clause} { let _: ${output.includes("impl ") ? "_" : output} = ${call}; }`;
  return `${head}${sig.output ? ` -> ${output}` : ""}${clause} { ${call} }`;
}

/**
 * Checks a function, constant or static, and ignores other items.
 * @param {string} path
 * @param {any} item
 * @param {any[]} scopes
 * @returns {string[]}
 */
function checkValue(path, { inner }, scopes) {
  if (inner.function) return [checkFunction(path, inner.function, scopes)];
  const value = inner.constant ?? inner.assoc_const ?? inner.static;
  const { parameters, clause } = formatGenerics(scopes);
  return value ? [`fn f${angled(parameters)}()${clause} { let _: &${formatType(value.type)} = &${path}; }`] : [];
}

/**
 * Returns the public fields of a struct or variant.
 * @param {any} kind
 * @returns {any[]}
 */
function fieldsOf(kind) {
  const [, data] = variant(kind);
  return (data?.fields ?? data ?? []).filter((id) => id !== null).map((id) => index[id]);
}

/**
 * Checks the fields or variants of a type, its traits and its associated items.
 * @param {number} id
 * @param {any} type
 * @returns {string[]}
 */
function checkType(id, { kind, variants, generics, impls }) {
  const name = nameOf(id);
  selfType = name + angled(generics.params.map((parameter) => parameter.name));
  const shapes = variants?.map((v) => [`${name}::${index[v].name}`, index[v].inner.variant.kind]) ?? [[name, kind]];
  const patterns = shapes.map(([path, shape]) => {
    const bindings = fieldsOf(shape).map((field, n) => `${field.name}: a${n}, `);
    const checks = fieldsOf(shape).map((field, n) => ` let _: *const ${formatType(field.inner.struct_field)} = a${n};`);
    return `\n    if let ${path} { ${bindings.join("")}.. } = x {${checks.join("")} }`;
  });
  if (kind) fieldsOf(kind).forEach((field) => members.add(`${names.get(id)}.${field.name}`));
  const { parameters, clause } = formatGenerics([generics]);
  const lines = [`fn f${angled(parameters)}(x: &${selfType})${clause} {${patterns.join("")}\n}`];

  const blocks = impls.map((impl) => index[impl].inner.impl).filter((impl) => impl.for.resolved_path?.id === id);
  const traits = blocks
    .filter((impl) => impl.trait && !impl.blanket_impl && !impl.is_negative)
    .filter((impl) => impl.generics.params.every((parameter) => parameter.kind.lifetime))
    .map((impl) => formatPath(impl.trait))
    .filter((path) => !IGNORED_TRAITS.test(path.split("::").pop()) && !/(?<!')\b_\b/.test(path));
  if (traits.length > 0 && generics.params.every((parameter) => parameter.kind.lifetime)) {
    const check = `fn is<T: ${traits.sort().join(" + ")}>() {} is::<${selfType}>()`;
    lines.push(`fn f() { ${check.replace(/'\w+/g, "'static").replace(/&(?!')/g, "&'static ")} }`);
  }
  for (const impl of blocks.filter(({ trait }) => !trait)) {
    selfType = formatType(impl.for);
    lines.push(...checkMembers(id, `<${selfType}>`, impl.items, impl.generics));
  }
  return lines;
}

/**
 * @param {number} owner
 * @param {string} prefix
 * @param {number[]} items
 * @param {any} generics
 * @returns {string[]}
 */
function checkMembers(owner, prefix, items, generics) {
  items.forEach((id) => members.add(`${names.get(owner)}::${index[id].name}`));
  // The forwarders in src/compat are checked by the signatures of the release that introduced their names.
  const current = items.map((id) => index[id]).filter((item) => !item.span.filename.includes("src/compat/"));
  return current.flatMap((item) => checkValue(`${prefix}::${item.name}`, item, [generics]));
}

/**
 * @param {number} id
 * @returns {string[]}
 */
function checkItem(id) {
  const [kind, data] = variant(index[id].inner);
  if (kind === "struct" || kind === "enum") return checkType(id, data);
  if (kind === "type_alias") {
    const parameters = angled(data.generics.params.map(({ name }) => name));
    return [`fn f${parameters}(x: ${nameOf(id)}${parameters}) { let _: ${formatType(data.type)} = x; }`];
  }
  if (kind !== "trait") return checkValue(nameOf(id), index[id], []);
  selfType = "This";
  const bounds = [{ trait_bound: { trait: { id }, generic_params: [] } }];
  const generics = { params: [{ name: selfType, kind: { type: { bounds } } }], where_predicates: [] };
  return checkMembers(id, `<This as ${nameOf(id)}>`, data.items, generics);
}

collectPaths();
const sorted = [...paths].sort();
const checks = [...names.keys()].sort((a, b) => (names.get(a) < names.get(b) ? -1 : 1)).flatMap(checkItem);
const files = {
  [`members-${release}.txt`]: [...members].sort(),
  [`paths_${release}.rs`]: [
    `//! Imports every public path of release \`${release}\`.\n`,
    ...sorted.map((path) => `use ${path} as _;`),
  ],
  [`signatures_${release}.rs`]: [
    `//! Uses each public function, method, constant, field and variant of release \`${release}\` with its released type.`,
    "//!\n//! `scripts/release/record_release.sh` generated this file. It must keep compiling unchanged.\n\nuse syncnet as s;\n",
    ...checks.map((line, n) => line.replace("fn f", `fn f${n}`)),
  ],
};
for (const [name, lines] of Object.entries(files)) writeFileSync(`${directory}/${name}`, `${lines.join("\n")}\n`);
