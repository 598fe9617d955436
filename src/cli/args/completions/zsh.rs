//! The completion script for zsh, with one function per command. It works in `fpath` and when sourced.

use super::{Command, Opt, Paths, Values};
use crate::util::text::shell;

pub(super) fn script(program: &str, commands: &[Command]) -> String {
    let functions: String = commands.iter().map(function).collect();
    format!(
        "#compdef {program}\n{functions}\n\
         if [[ $funcstack[1] == _{program} ]]; then _{program} \"$@\"; else compdef _{program} {program}; fi\n"
    )
}

fn function(command: &Command) -> String {
    let name = format!("_{}", command.name.replace(' ', "_"));
    let mut specs: Vec<String> = command.options.iter().flat_map(|opt| option_specs(opt)).collect();
    let mut dispatch = String::new();
    if command.subcommands.is_empty() {
        // An empty action would show a message, which keeps Tab from completing an option.
        let action = if command.arguments == Values::NONE { "false".to_string() } else { action(command.arguments) };
        specs.push(format!("*: :{action}"));
    } else {
        specs.extend([": :->command".to_string(), "*:: :->arguments".to_string()]);
        let described = command.subcommands.iter().map(|(word, help)| shell::quote(format!("{word}:{help}")));
        dispatch = format!(
            "    local subcommands=(\n        {}\n    )\n    case $state in\n    \
             command) _describe command subcommands && ret=0 ;;\n    \
             arguments) (($+functions[{name}_$line[1]])) && {name}_$line[1] && ret=0 ;;\n    esac\n",
            described.collect::<Vec<_>>().join("\n        ")
        );
    }
    let specs: String = specs.iter().map(|spec| format!(" \\\n        {}", shell::quote(spec))).collect();
    format!(
        "\n{name}() {{\n    local curcontext=$curcontext state state_descr line ret=1\n    local -A opt_args\n    \
         _arguments -C -S{specs} && ret=0\n{dispatch}    return ret\n}}\n"
    )
}

/// Returns the `_arguments` specifications of an option's long and short form.
fn option_specs(opt: &Opt) -> Vec<String> {
    let help = opt.help.replace('[', r"\[").replace(']', r"\]");
    let (long, short, value) = match opt.value {
        None => ("", "", String::new()),
        Some(name) => ("=", "+", format!(":{}:{}", name.replace(':', r"\:"), action(Values::of(name)))),
    };
    let forms = [format!("--{}{long}", opt.long)].into_iter().chain(opt.short.map(|name| format!("-{name}{short}")));
    // The parser accepts every option more than once.
    forms.map(|form| format!("*{form}[{help}]{value}")).collect()
}

fn action(values: Values) -> String {
    let paths = values.paths.map(|paths| match paths {
        Paths::Files => "_files",
        Paths::Directories => "_files -/",
    });
    match (values.words.join(" "), paths) {
        (words, paths) if words.is_empty() => paths.unwrap_or(" ").to_string(),
        (words, None) => format!("({words})"),
        (words, Some(paths)) => format!("{{compadd {words}; {paths}}}"),
    }
}
