//! Wraps text for a terminal.

/// Breaks a line at spaces, and indents its further rows. A word that is wider than `columns` is left to the terminal, so
/// that a URL can still be clicked and copied.
pub(crate) fn wrap_line(line: &str, columns: usize, indent: &str) -> String {
    let options = textwrap::Options::new(columns).subsequent_indent(indent).break_words(false);
    textwrap::fill(line, options.word_splitter(textwrap::WordSplitter::NoHyphenation))
}
