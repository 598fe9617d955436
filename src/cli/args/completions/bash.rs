//! The completion script for bash. It does not need the bash-completion package.

use super::{Command, Paths, Values, spellings};
use crate::util::text::shell;

/// Follows the subcommands on the command line, and offers the candidates that `_PROGRAM_describe` lists for the last.
const DRIVER: &str = r#"
_PROGRAM() {
    local command=PROGRAM option='' word words subcommands options arguments candidates
    local -A values
    # COMP_WORDS is also split at ":" and "=". The suffix keeps an empty last word.
    read -a words <<<"${COMP_LINE:0:COMP_POINT}_"
    _PROGRAM_describe "$command"
    for word in "${words[@]:1:${#words[@]}-2}"; do
        if [[ -n $option ]]; then
            option=''
        elif [[ -n ${values[$word]+set} ]]; then
            option=$word
        elif [[ " $subcommands " == *" $word "* ]]; then
            command+=" $word"
            _PROGRAM_describe "$command"
        fi
    done
    word=${words[-1]}
    [[ -z $option && $word == --*=* ]] && option=${word%%=*}
    if [[ -n $option ]]; then
        candidates=${values[$option]-}
    elif [[ $word == -* ]]; then
        candidates=$options
    else
        candidates="$subcommands $arguments"
    fi
    COMPREPLY=()
    local IFS=' '
    for word in $candidates; do
        if [[ $word == @* ]]; then
            compopt -o filenames
            mapfile -t -O "${#COMPREPLY[@]}" COMPREPLY < <(compgen -A "${word#@}" -- "$2")
        elif [[ $word == "$2"* ]]; then
            COMPREPLY+=("$word")
        fi
    done
}

complete -F _PROGRAM PROGRAM
"#;

pub(super) fn script(program: &str, commands: &[Command]) -> String {
    let mut text = format!("# bash completion for {program}\n\n_{program}_describe() {{\n    case $1 in\n");
    for command in commands {
        let subcommands: Vec<&str> = command.subcommands.iter().map(|(word, _)| *word).collect();
        let options: Vec<String> = command.options.iter().flat_map(|opt| spellings(opt)).collect();
        let mut values = String::new();
        for opt in &command.options {
            let Some(placeholder) = opt.value else { continue };
            values.extend(spellings(opt).map(|name| format!(" [{name}]={}", candidates(Values::of(placeholder)))));
        }
        text += &format!(
            "    {})\n        subcommands={} arguments={}\n        options={}\n        values=({values} )\n        ;;\n",
            shell::quote(&command.name),
            shell::quote(subcommands.join(" ")),
            candidates(command.arguments),
            shell::quote(options.join(" ")),
        );
    }
    text + "    esac\n}\n" + &DRIVER.replace("PROGRAM", program)
}

/// Returns a quoted list of words, in which `@ACTION` stands for the results of `compgen -A ACTION`.
fn candidates(values: Values) -> String {
    let action = values.paths.map(|paths| match paths {
        Paths::Files => "@file",
        Paths::Directories => "@directory",
    });
    shell::quote(values.words.iter().copied().chain(action).collect::<Vec<_>>().join(" "))
}
