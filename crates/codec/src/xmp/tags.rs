//! Reads as much of XML as XMP needs: where a tag ends, of which kind it is, its name and its attributes. Nothing is unescaped
//! or copied, so the caller can keep the rest of a text byte for byte.

/// The kinds of tags.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TagKind {
    /// `<name …>`
    Start,
    /// `<name …/>`: an element without content, which has no end tag.
    Empty,
    /// `</name>`
    End,
    /// A comment, CDATA, a declaration or an instruction: `<!…>` or `<?…?>`.
    Other,
}

pub(super) fn tag_kind(tag: &str) -> TagKind {
    if tag.starts_with("</") {
        TagKind::End
    } else if tag.starts_with("<!") || tag.starts_with("<?") {
        TagKind::Other
    } else if tag.ends_with("/>") {
        TagKind::Empty
    } else {
        TagKind::Start
    }
}

/// The length of the tag, comment or instruction with which `text` begins. A `>` in quotes does not end a tag.
pub(super) fn tag_len(text: &str) -> Option<usize> {
    for (begin, end) in [("<!--", "-->"), ("<![CDATA[", "]]>"), ("<?", "?>")] {
        if text.starts_with(begin) {
            return text.find(end).map(|position| position + end.len());
        }
    }
    let mut open_quote = None;
    for (position, c) in text.char_indices() {
        match (c, open_quote) {
            ('"' | '\'', None) => open_quote = Some(c),
            (c, Some(quote)) if c == quote => open_quote = None,
            ('>', None) => return Some(position + 1),
            _ => {}
        }
    }
    None
}

/// The name of an element or attribute with which `text` begins.
pub(super) fn leading_name(text: &str) -> &str {
    let end = text.find(|c: char| c.is_whitespace() || matches!(c, '=' | '/' | '>'));
    &text[..end.unwrap_or(text.len())]
}

/// An attribute of a start tag.
pub(super) struct Attribute<'a> {
    pub name: &'a str,
    pub value: &'a str,
    /// How many bytes it takes, with the blanks before it.
    pub len: usize,
}

impl<'a> Attribute<'a> {
    /// Reads the attribute at the beginning of `rest`. `None` at the end of the tag, or if the attribute is not well-formed.
    pub fn read(rest: &'a str) -> Option<Attribute<'a>> {
        let attribute = rest.trim_start();
        let name = leading_name(attribute);
        let quoted = attribute[name.len()..].trim_start().strip_prefix('=')?.trim_start();
        let quote = quoted.chars().next().filter(|c| matches!(c, '"' | '\''))?;
        let value = &quoted[1..][..quoted[1..].find(quote)?];
        // All before the first quote, the value, and the two quotes.
        Some(Attribute { name, value, len: rest.len() - quoted.len() + value.len() + 2 })
    }
}
