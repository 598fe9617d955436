//! The graph of imports between source files, and its cycles.

use std::collections::{BTreeMap, BTreeSet};

use super::{File, source};

/// A module's path from the crate root.
type Module = Vec<String>;

/// For each file, the files that it uses, each with one of the paths that lead there.
type Graph<'a> = BTreeMap<&'a str, BTreeMap<&'a str, String>>;

/// Bounds the search, because `use name;` appears to re-export itself.
const REEXPORTS_MAX: usize = 8;

/// Each module's file, and the paths of its `use` declarations.
struct Modules<'a>(BTreeMap<Module, (&'a File, Vec<String>)>);

impl<'a> Modules<'a> {
    fn new(files: &'a [File]) -> Modules<'a> {
        let entry = |file: &'a File| {
            let names = file.path.trim_end_matches(".rs").split('/').skip(1);
            let module = names.filter(|name| !["mod", "lib"].contains(name)).map(String::from).collect();
            (module, (file, source::imports(&file.code)))
        };
        Modules(files.iter().map(entry).collect())
    }

    /// Returns the module that defines what `path` means in `module`. That is `module` itself for a path into another crate.
    fn resolve(&self, mut module: Module, path: &str, depth: usize) -> Module {
        for name in path.split("::") {
            let child = [module.as_slice(), &[name.to_string()]].concat();
            match name {
                "crate" => module.clear(),
                "super" => drop(module.pop()),
                "self" => {}
                _ if self.0.contains_key(&child) => module = child,
                _ => {
                    let mut imports = self.0.get(&module).into_iter().flat_map(|(_, imports)| imports);
                    let import = imports.find(|import| import.rsplit("::").next() == Some(name));
                    let Some(import) = import.filter(|_| depth < REEXPORTS_MAX) else { break };
                    module = self.resolve(module, import, depth + 1);
                }
            }
        }
        module
    }

    /// A module is a part of its ancestors, so using an item that one of them defines is no edge.
    fn graph(&self) -> Graph<'a> {
        let mut graph = Graph::new();
        for (module, (file, _)) in &self.0 {
            let edges = graph.entry(&file.path).or_default();
            for (_, path) in source::paths(&file.code).into_iter().filter(|(_, path)| path.contains("::")) {
                let target = self.resolve(module.clone(), &path, 0);
                if let Some((used, _)) = self.0.get(&target).filter(|_| !module.starts_with(&target)) {
                    edges.entry(&used.path).or_insert(path);
                }
            }
        }
        graph
    }
}

fn reachable<'a>(graph: &Graph<'a>, from: &'a str) -> BTreeSet<&'a str> {
    let (mut found, mut pending) = (BTreeSet::new(), vec![from]);
    while let Some(file) = pending.pop() {
        pending
            .extend(graph.get(file).into_iter().flat_map(BTreeMap::keys).copied().filter(|used| found.insert(*used)));
    }
    found
}

/// Describes every import that is part of a cycle.
pub fn cycles(files: &[File]) -> Vec<String> {
    cycles_in(&Modules::new(files).graph())
}

/// Like [`cycles`], for the entries of each directory, where a subdirectory counts as one.
pub fn cycles_between_siblings(files: &[File]) -> Vec<String> {
    let mut graph = Graph::new();
    for (file, edges) in Modules::new(files).graph() {
        for (used, path) in edges {
            let shared = file.bytes().zip(used.bytes()).take_while(|(a, b)| a == b).count();
            let start = file[..shared].rfind('/').map_or(0, |slash| slash + 1);
            let [from, to] = [file, used].map(|it| &it[..start + it[start..].find(['/', '.']).unwrap_or(0)]);
            if from != to && !from.ends_with("/mod") {
                graph.entry(from).or_default().insert(to, path);
            }
        }
    }
    cycles_in(&graph)
}

fn cycles_in(graph: &Graph<'_>) -> Vec<String> {
    let reach: BTreeMap<_, _> = graph.keys().map(|&file| (file, reachable(graph, file))).collect();
    let mut violations = Vec::new();
    for (file, edges) in graph {
        for (used, path) in edges.iter().filter(|(used, _)| reach.get(*used).is_some_and(|it| it.contains(file))) {
            violations.push(format!("{file}: `{path}` is in {used}, which depends on this file"));
        }
    }
    violations
}
