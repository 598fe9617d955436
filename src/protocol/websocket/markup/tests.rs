//! Tests which texts are formatted, and that formatting removes nothing but markers.

use serde_json::json;

use super::*;
use crate::util::rng::Rng;

/// Writes a tree in a notation that resembles HTML.
fn show(nodes: &[Node<'_>]) -> String {
    let show = |node: &Node<'_>| match node {
        Node::Text(text) => (*text).to_string(),
        Node::Bold { children } => format!("<b>{}</b>", show(children)),
        Node::Italic { content, .. } => format!("<i>{}</i>", show(content)),
        Node::Strikethrough { content, .. } => format!("<s>{}</s>", show(content)),
        Node::Link { url, children } => format!("<a {url}>{}</a>", show(children)),
        Node::Code { text } => format!("<c>{text}</c>"),
        Node::CodeBlock { text } => format!("<pre>{text}</pre>"),
        Node::Quote { children } => format!("<q>{}</q>", show(children)),
        Node::List { ordered: true, children } => format!("<ol>{}</ol>", show(children)),
        Node::List { ordered: false, children } => format!("<ul>{}</ul>", show(children)),
        Node::Item { number, children } => {
            format!("<li>{}{}</li>", number.map_or(String::new(), |n| format!("{n}:")), show(children))
        }
    };
    nodes.iter().map(show).collect()
}

#[test]
fn formats_emphasis_links_code_lists_and_quotes() {
    for (text, expected) in [
        ("**db1** is **not ok**.", "<b>db1</b> is <b>not ok</b>."),
        ("**run `ls`**\n  **now**", "<b>run <c>ls</c></b>\n  <b>now</b>"),
        ("*do not* restart (_yet_), ~~db1~~ db2.", "<b>do not</b> restart (<i>yet</i>), <s>db1</s> db2."),
        ("_a *b* `c`_!", "<i>a <b>b</b> <c>c</c></i>!"),
        ("重要**注意**です", "重要<b>注意</b>です"),
        ("see [the graph](https://x.test/?g=(a))!", "see <a https://x.test/?g=(a)>the graph</a>!"),
        ("`**a**` and ``a`b``", "<c>**a**</c> and <c>a`b</c>"),
        (
            "Steps:\n- drain\n  - **db1**\n- reboot\ndone",
            "Steps:<ul><li>drain<ul><li><b>db1</b></li></ul></li><li>reboot</li></ul>done",
        ),
        ("3. c\n3. d", "<ol><li>3:c</li><li>3:d</li></ol>"),
        ("> is it up?\n>\n> db1\nyes", "<q>is it up?\n\ndb1</q>yes"),
        ("> up?", "<q>up?</q>"),
        ("log:\n```\n  a **b**\n\nc\n```\nend", "log:<pre>  a **b**\n\nc</pre>end"),
        ("try ```ls -l``` first", "try <pre>ls -l</pre> first"),
        ("```uptime\nload 3```", "<pre>uptime\nload 3</pre>"),
        ("```Shell-Session\n$ ls\n```", "<pre>$ ls</pre>"),
        ("```make\n```", "<pre>make</pre>"),
    ] {
        assert_eq!(parse(text).as_deref().map(show).as_deref(), Some(expected), "{text}");
    }
    let tree = serde_json::to_value(parse("a **b**\n1. c\n2. `d`")).unwrap();
    let items = json!([
        {"type": "item", "number": 1, "children": ["c"]},
        {"type": "item", "number": 2, "children": [{"type": "code", "text": "d"}]},
    ]);
    assert_eq!(
        tree,
        json!(["a ", {"type": "bold", "children": ["b"]}, {"type": "list", "ordered": true, "children": items}])
    );
}

#[test]
fn a_client_that_lacks_a_type_shows_its_markers() {
    let tree = serde_json::to_value(parse("~~go~~")).unwrap();
    assert_eq!(tree, json!([{"type": "strikethrough", "text": "~~go~~", "content": ["go"]}]));
}

#[test]
fn logs_globs_and_indentation_stay_literal() {
    let dense = "`a` ".repeat(100);
    for text in [
        "rm *.log *.tmp /var/*/log/* *foo*",
        "src/**/a and lib/**/b, **/*.rs **/*.js, **.log and x**",
        "2**3 + 4**5, f(**kwargs, **options)",
        "find . -name *error*\nls *tmp*\n*access*.gz, *.tar.*, *-old*, a*b*c, 2 * 3 * 4, *error.log*",
        "snake_case_name, /var/_a_/b, _private_.py, x=_y_, ~/a ~/b, ~one~, HEAD~~1~~2, ~~~~^^^~~~~",
        "__init__.py, C:\\_x\\*, &amp; <b>bold</b>",
        "***** FAILED *****",
        "# comment\ntitle\n=====",
        "* * * * * backup\n* * * * * prune",
        "- name: a\n  port: 1\n- name: b\n- name: c",
        "  - a\n  - b",
        "- old\n- older\n+ new",
        "* Trying 10.0.0.1\n* Connected\n> GET /\n< HTTP/1.1 200",
        "* ann waves",
        "007. a\n008. b",
        "    indented\n\tcode",
        "cannot find `foo' or `bar'",
        "a[0](x), [x](javascript:alert(1)), [](https://x.test/), ![image](https://x.test/a.png)",
        "[id]: https://x.test/\n[id]",
        "```never closed\nx",
        ">>> 1\n>",
        &dense,
    ] {
        assert_eq!(parse(text), None, "{text}");
    }
}

/// Returns the visible text of a tree, with the URL after a link's label.
fn visible(nodes: &[Node<'_>]) -> String {
    let visible = |node: &Node<'_>| match node {
        Node::Text(text) | Node::Code { text } | Node::CodeBlock { text } => (*text).to_string(),
        Node::Italic { content, .. } | Node::Strikethrough { content, .. } => visible(content),
        Node::Link { url, children } => visible(children) + url,
        Node::Item { number, children } => number.map_or(String::new(), |n| n.to_string()) + &visible(children),
        Node::Bold { children } | Node::Quote { children } | Node::List { children, .. } => visible(children),
    };
    nodes.iter().map(visible).collect()
}

#[test]
fn only_markers_are_removed() {
    let pieces = [
        "**",
        "*",
        "`",
        "```",
        "\n",
        "\n- ",
        "\n  - ",
        "\n1. ",
        "\n> ",
        " ",
        "\t",
        "[",
        "](http://x)",
        "é",
        "x",
        "\\",
        "_",
        "~~",
        "#",
        "<",
        "[a]: b",
        "\u{a0}",
    ];
    let content = |text: &str| text.replace(|c: char| "*_~`-.>[]()".contains(c) || c.is_whitespace(), "");
    let (mut rng, mut formatted) = (Rng::new(11), 0);
    for _ in 0..30_000 {
        let text: String = (0..rng.between(1, 14)).filter_map(|_| rng.pick(&pieces).copied()).collect();
        if let Some(nodes) = build(&text) {
            formatted += 1;
            assert_eq!(content(&visible(&nodes)), content(&text), "{text:?}");
        }
    }
    assert!(formatted > 3000, "{formatted}");
}
