//! Writes a sidecar. What other programs know stands in the usual properties, the rest in a namespace of calotype's. The same words
//! always give the same bytes.

use quick_xml::escape::partial_escape;

use super::{CALOTYPE, DC, EXIF, IPTC, MWG, PHOTOSHOP, RDF, TIFF, XMP};
use crate::position::{LATITUDE, LONGITUDE};
use crate::rewrite::ForOthers;
use crate::{Credits, Exported, Named, Words};

/// The sidecar for these words. Their title and their time in UTC are not written.
pub fn write_xmp(words: &Words) -> String {
    write_after(Vec::new(), words)
}

/// As [`write_xmp`], and says who added the photo to its album, and when (RFC 3339).
///
/// That member is a `dc:contributor`. A `dc:creator` would hide the photographer whom the file itself names.
pub fn write_xmp_with_author(words: &Words, added_by: &str, added_at: &str) -> String {
    let properties = vec![
        list("dc:contributor", "Bag", vec![element("rdf:li", added_by)]),
        element("calotype:AddedBy", added_by),
        element("calotype:AddedAt", added_at),
    ];
    write_after(properties, words)
}

/// The packet inside a picture for others. `None` if it would be empty.
pub(crate) fn write_for_others(said: &ForOthers) -> Option<String> {
    let caption = said.caption.as_deref().map(|caption| in_any_language("dc:description", caption));
    let properties = caption.unwrap_or_default() + &credit_properties(&said.credits);
    let of_sphere = said.sphere.as_ref().map(|sphere| packet_of(&sphere.description()));

    let of_date = said.origin.rough_date().map(|date| with_date(of_sphere.as_deref(), date));
    let others = of_date.or(of_sphere);

    if properties.is_empty() {
        return others;
    }
    Some(with_dc_properties(others.as_deref(), &properties))
}

/// A packet inside a file that also has this date.
pub(crate) fn with_date(packet: Option<&str>, date: &str) -> String {
    let namespaces =
        format!(r#"xmlns:exif="{EXIF}" xmlns:photoshop="{PHOTOSHOP}" xmlns:Iptc4xmpExt="{IPTC}""#);
    with_description(packet, &namespaces, &date_properties(date).concat())
}

/// A date of XMP may be only a year or a month. IPTC has a free text for a decade.
fn date_properties(date: &str) -> Vec<String> {
    let names: &[&str] = if is_decade(date) {
        &["Iptc4xmpExt:CircaDateCreated"]
    } else {
        &["exif:DateTimeOriginal", "photoshop:DateCreated"]
    };
    names.iter().map(|name| element(name, date)).collect()
}

pub(super) fn is_decade(date: &str) -> bool {
    date.len() == "1960s".len() && date.ends_with("0s")
}

fn credit_properties(Credits { creators, rights }: &Credits) -> String {
    let creators = list("dc:creator", "Seq", creators.iter().map(|name| element("rdf:li", name)).collect());
    let rights = rights.as_deref().map(|rights| in_any_language("dc:rights", rights));
    creators + &rights.unwrap_or_default()
}

/// A packet inside a file that also has this caption and these tags.
pub(crate) fn with_words(packet: Option<&str>, caption: Option<&str>, tags: &[String]) -> String {
    let caption = caption.map(|caption| in_any_language("dc:description", caption)).unwrap_or_default();
    let tags = list("dc:subject", "Bag", tags.iter().map(|tag| element("rdf:li", tag)).collect());
    with_dc_properties(packet, &(caption + &tags))
}

/// Adds properties of Dublin Core to a packet, or makes one of them.
fn with_dc_properties(packet: Option<&str>, properties: &str) -> String {
    with_description(packet, &format!(r#"xmlns:dc="{DC}""#), properties)
}

fn with_description(packet: Option<&str>, namespaces: &str, properties: &str) -> String {
    let description = format!(r#"<rdf:Description rdf:about="" {namespaces}>{properties}</rdf:Description>"#);
    match packet.and_then(|packet| packet.split_once("</rdf:RDF>")) {
        Some((start, end)) => format!("{start}{description}</rdf:RDF>{end}"),
        None => packet_of(&description),
    }
}

fn packet_of(description: &str) -> String {
    format!(
        r#"<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="{RDF}">{description}</rdf:RDF></x:xmpmeta>"#
    )
}

fn in_any_language(name: &str, text: &str) -> String {
    list(name, "Alt", vec![format!("<rdf:li xml:lang=\"x-default\">{}</rdf:li>", escape(text))])
}

/// A sidecar with these properties, and then those of the words.
fn write_after(mut properties: Vec<String>, words: &Words) -> String {
    // An export also states that there is no caption and no tag. Else other programs would show those inside the file.
    let is_export = words.exported.is_some();
    if let Some(caption) = words.caption.as_deref().or(is_export.then_some("")) {
        properties.push(in_any_language("dc:description", caption));
    }
    properties.push(list("dc:subject", "Bag", words.tags.iter().map(|tag| element("rdf:li", tag)).collect()));
    if words.tags.is_empty() && (is_export || words.has_cleared_tags) {
        properties.push("<dc:subject><rdf:Bag/></dc:subject>".to_owned());
    }
    properties.push(credit_properties(&words.credits));
    let names = words.people.iter().map(|it| element("rdf:li", &it.name));
    properties.push(list("Iptc4xmpExt:PersonInImage", "Bag", names.collect()));
    properties.extend(regions(words));
    properties.extend(words.rating.map(|rating| element("xmp:Rating", &rating.to_string())));
    properties.extend(words.taken.iter().flat_map(|taken| date_properties(taken)));
    if let Some((latitude, longitude)) = words.position {
        properties.push(element("exif:GPSVersionID", "2.2.0.0"));
        properties.push(element("exif:GPSLatitude", &LATITUDE.write(latitude)));
        properties.push(element("exif:GPSLongitude", &LONGITUDE.write(longitude)));
    }
    let ending = words.about.as_deref().and_then(|name| name.rsplit('.').next());
    properties.extend(ending.map(|ending| element("photoshop:SidecarForExtension", ending)));
    properties.extend(words.orientation.map(|it| element("tiff:Orientation", &it.number().to_string())));
    properties.extend(words.exported.as_deref().into_iter().flat_map(own_properties));
    let lines: String =
        properties.iter().filter(|it| !it.is_empty()).map(|it| format!("   {it}\n")).collect();
    let of_people = [
        ("Iptc4xmpExt", IPTC),
        ("mwg-rs", MWG),
        ("stArea", "http://ns.adobe.com/xmp/sType/Area#"),
        ("stDim", "http://ns.adobe.com/xap/1.0/sType/Dimensions#"),
    ];
    let has_decade = words.taken.as_deref().is_some_and(is_decade);
    let needed =
        of_people.iter().filter(|(_, name)| !words.people.is_empty() || (has_decade && *name == IPTC));
    let more_namespaces: String =
        needed.map(|(prefix, name)| format!("\n    xmlns:{prefix}=\"{name}\"")).collect();
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<x:xmpmeta xmlns:x="adobe:ns:meta/" x:xmptk="calotype">
 <rdf:RDF xmlns:rdf="{RDF}">
  <rdf:Description rdf:about=""
    xmlns:dc="{DC}"
    xmlns:xmp="{XMP}"
    xmlns:exif="{EXIF}"
    xmlns:tiff="{TIFF}"
    xmlns:photoshop="{PHOTOSHOP}"{more_namespaces}
    xmlns:calotype="{CALOTYPE}">
{lines}  </rdf:Description>
 </rdf:RDF>
</x:xmpmeta>
"#
    )
}

/// The boxes of people, in the form of the Metadata Working Group.
fn regions(words: &Words) -> Option<String> {
    let region = |Named { name, area }: &Named| {
        let [left, top, w, h] = (*area)?;
        let (x, y, name) = (left + w / 2.0, top + h / 2.0, element("mwg-rs:Name", name));
        let area = format!(r#"stArea:x="{x:.5}" stArea:y="{y:.5}" stArea:w="{w:.5}" stArea:h="{h:.5}""#);
        let fields =
            format!(r#"<mwg-rs:Type>Face</mwg-rs:Type><mwg-rs:Area {area} stArea:unit="normalized"/>"#);
        Some(format!(r#"<rdf:li rdf:parseType="Resource">{name}{fields}</rdf:li>"#))
    };
    let regions = list("mwg-rs:RegionList", "Bag", words.people.iter().filter_map(region).collect());
    let size = words.size.map_or(String::new(), |(w, h)| {
        format!(r#"<mwg-rs:AppliedToDimensions stDim:w="{w}" stDim:h="{h}" stDim:unit="pixel"/>"#)
    });
    (!regions.is_empty())
        .then(|| format!(r#"<mwg-rs:Regions rdf:parseType="Resource">{size}{regions}</mwg-rs:Regions>"#))
}

fn own_properties(exported: &Exported) -> Vec<String> {
    let Exported { file, name, by, turn, ratings, comments, version } = exported;
    let stars = ratings
        .iter()
        .map(|(user, stars)| structure("rdf:li", &[("User", user), ("Count", &stars.to_string())]));
    let comments = comments
        .iter()
        .map(|it| structure("rdf:li", &[("Author", &it.author), ("Time", &it.time), ("Text", &it.text)]));
    let mut properties = vec![
        element("calotype:File", file),
        element("calotype:ExportedBy", by),
        list("calotype:Stars", "Bag", stars.collect()),
        list("calotype:Comments", "Seq", comments.collect()),
    ];
    properties.extend(name.as_deref().map(|name| element("calotype:Name", name)));
    properties.extend((*turn != 0).then(|| element("calotype:Turn", &turn.to_string())));
    properties.extend(version.as_ref().map(|version| {
        let fields = [
            ("Source", &version.source),
            ("Recipe", &version.recipe),
            ("PixelEngine", &version.pixel_engine),
            ("Encoder", &version.encoder),
            ("Pixels", &version.pixels),
        ];
        structure("calotype:Version", &fields)
    }));
    properties
}

/// XML has no way to write most control characters, and reads a bare carriage return as a line feed.
fn escape(text: &str) -> String {
    let is_forbidden =
        |c| matches!(c, '\0'..='\x08' | '\x0b' | '\x0c' | '\x0e'..='\x1f' | '\u{fffe}' | '\u{ffff}');
    partial_escape(text).replace(is_forbidden, "\u{fffd}").replace('\r', "&#13;")
}

fn element(name: &str, text: &str) -> String {
    format!("<{name}>{}</{name}>", escape(text))
}

fn structure(name: &str, fields: &[(&str, &String)]) -> String {
    let fields: String =
        fields.iter().map(|(field, text)| element(&format!("calotype:{field}"), text)).collect();
    format!("<{name} rdf:parseType=\"Resource\">{fields}</{name}>")
}

/// Nothing if there are no items.
fn list(name: &str, kind: &str, items: Vec<String>) -> String {
    match items.is_empty() {
        true => String::new(),
        false => format!("<{name}><rdf:{kind}>\n    {}\n   </rdf:{kind}></{name}>", items.join("\n    ")),
    }
}
