//! Reads as much of XML as XMP needs: where a tag ends, of which kind it is, its name and its attributes. Nothing is unescaped
//! or copied, so the caller can keep the rest of a text byte for byte.

/// The kinds of tags.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum TagKind {
    /// `<name …>`
    Start,
    /// `<name …/>`: an element without content, which has no end tag.
    Empty,
    /// `</name>`
    End,
    /// A comment, CDATA, a declaration or an instruction: `<!…>` or `<?…?>`.
    Other,
}

/// A tag, and the text up to the next one.
pub struct Tag<'a> {
    /// Its kind.
    pub kind: TagKind,
    /// The tag as it is written.
    pub written: &'a str,
    /// The text behind it, as it is written.
    pub text: &'a str,
}

impl<'a> Tag<'a> {
    /// The name of its element, with the prefix.
    pub fn name(&self) -> &'a str {
        match self.kind {
            TagKind::End => self.written[2..].trim_end_matches('>').trim_end(),
            _ => leading_name(&self.written[1..]),
        }
    }

    /// Whether a start tag has nothing but its name and attributes.
    pub fn is_well_formed(&self) -> bool {
        let len = 1 + self.name().len() + self.attributes().map(|attribute| attribute.len).sum::<usize>();
        matches!(self.written.get(len..).map(str::trim_start), Some(">" | "/>"))
    }

    /// Its attributes, up to the first that is not well-formed.
    pub fn attributes(&self) -> impl Iterator<Item = Attribute<'a>> + use<'a> {
        let mut rest = &self.written[1 + leading_name(&self.written[1..]).len()..];
        std::iter::from_fn(move || Attribute::read(rest).inspect(|attribute| rest = &rest[attribute.len..]))
    }
}

/// The tags of a text. The last is `None` if it is cut off.
pub fn tags(xml: &str) -> impl Iterator<Item = Option<Tag<'_>>> {
    let mut rest = split_at_tag(xml).1;
    std::iter::from_fn(move || {
        let from_tag = Some(std::mem::take(&mut rest)).filter(|rest| !rest.is_empty())?;
        Some(tag_len(from_tag).map(|len| {
            let (written, text) = (&from_tag[..len], split_at_tag(&from_tag[len..]).0);
            rest = &from_tag[len + text.len()..];
            Tag { kind: tag_kind(written), written, text }
        }))
    })
}

/// Splits a text before its first tag.
pub(super) fn split_at_tag(xml: &str) -> (&str, &str) {
    xml.split_at(xml.find('<').unwrap_or(xml.len()))
}

fn tag_kind(tag: &str) -> TagKind {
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
fn tag_len(text: &str) -> Option<usize> {
    for (begin, end) in [("<!--", "-->"), ("<![CDATA[", "]]>"), ("<?", "?>")] {
        if text.starts_with(begin) {
            return text.find(end).map(|position| position + end.len());
        }
    }
    let mut end = 0;
    loop {
        end += text[end..].bytes().position(|byte| matches!(byte, b'"' | b'\'' | b'>'))? + 1;
        match text.as_bytes()[end - 1] {
            b'>' => return Some(end),
            quote => end += text[end..].find(char::from(quote))? + 1,
        }
    }
}

/// The name of an element or attribute with which `text` begins.
fn leading_name(text: &str) -> &str {
    let end = text.find(|c: char| c.is_whitespace() || matches!(c, '=' | '/' | '>'));
    &text[..end.unwrap_or(text.len())]
}

/// An attribute of a start tag.
pub struct Attribute<'a> {
    /// With its prefix.
    pub name: &'a str,
    /// As it is written.
    pub value: &'a str,
    /// How many bytes it takes, with the blanks before it.
    pub(super) len: usize,
}

impl<'a> Attribute<'a> {
    /// Reads the attribute at the beginning of `rest`. `None` at the end of the tag, or if the attribute is not well-formed.
    fn read(rest: &'a str) -> Option<Attribute<'a>> {
        let attribute = rest.trim_start();
        let name = leading_name(attribute);
        let quoted = attribute[name.len()..].trim_start().strip_prefix('=')?.trim_start();
        let quote = quoted.chars().next().filter(|c| matches!(c, '"' | '\''))?;
        let value = &quoted[1..][..quoted[1..].find(quote)?];
        // All before the first quote, the value, and the two quotes.
        Some(Attribute { name, value, len: rest.len() - quoted.len() + value.len() + 2 })
    }
}
