//! What ffprobe says of the pictures of a video, and the filters by which ffmpeg makes frames of them that look as in a player:
//! in sRGB, with square pixels, and without the combs of interlacing. Previews, clips, `apply` and the lab all read through these.

use codec::Hdr;

/// The first track of pictures in a file. The default stands for one of which nothing is known.
#[derive(Clone, Default)]
pub struct Track(String);

impl Track {
    /// The arguments of ffprobe, between the format and the file.
    pub const PROBE_ARGUMENTS: [&str; 8] = [
        "-v",
        "error",
        "-select_streams",
        "v:0",
        "-show_entries",
        "stream=codec_name,pix_fmt,width,height,avg_frame_rate,sample_aspect_ratio,field_order,color_space,color_transfer,color_primaries:format=duration",
        "-of",
        "default=noprint_wrappers=1",
    ];

    pub fn from_answer(answer: String) -> Track {
        Track(answer)
    }

    /// Each line of the answer is KEY=VALUE.
    pub(crate) fn value(&self, key: &str) -> Option<&str> {
        self.0.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
    }

    fn stored_size(&self) -> Option<(u32, u32)> {
        self.value("width").and_then(positive).zip(self.value("height").and_then(positive))
    }

    /// Width and height with square pixels, before any turn. `None` if the file has no pictures.
    pub fn size(&self) -> Option<(u32, u32)> {
        let (width, height) = self.stored_size()?;
        let aspect = self.value("sample_aspect_ratio").and_then(|text| text.split_once(':'));
        let (across, down) =
            aspect.and_then(|(across, down)| positive(across).zip(positive(down))).unwrap_or((1, 1));
        let width = (f64::from(width) * f64::from(across) / f64::from(down)).round() as u32;
        Some((width.max(1), height))
    }

    pub(crate) fn is_interlaced(&self) -> bool {
        matches!(self.value("field_order"), Some("tt" | "bb" | "tb" | "bt"))
    }

    /// The length of the file in seconds; 0 if it states none.
    pub(crate) fn seconds(&self) -> f64 {
        self.value("duration").and_then(|text| text.parse::<f64>().ok()).unwrap_or(0.0).max(0.0)
    }

    pub fn is_hdr(&self) -> bool {
        self.hdr().is_some()
    }

    fn hdr(&self) -> Option<Hdr> {
        let (primaries, curve) = self.colour_codes();
        Hdr::from_codes(primaries, curve)
    }

    /// The codes of ITU-T H.273 for the primaries and the curve, which ffprobe gives by name. 2 stands for "not specified".
    pub fn colour_codes(&self) -> (u16, u16) {
        let code = |key| match self.value(key) {
            Some("bt709") => 1,
            Some("bt470m") => 4,
            Some("bt470bg") => 5,
            Some("linear") => 8,
            Some("bt2020") => 9,
            Some("smpte431") => 11,
            Some("smpte432") => 12,
            Some("iec61966-2-1") => 13,
            Some("smpte2084") => 16,
            Some("arib-std-b67") => 18,
            _ => 2,
        };
        (code("color_primaries"), code("color_transfer"))
    }

    /// The filters, for frames whose sides have at most `side_max` pixels. `timing` is a filter that chooses frames.
    pub fn filters(&self, timing: &str, side_max: Option<u32>) -> String {
        let deinterlace = if self.is_interlaced() { "yadif=deint=interlaced," } else { "" };
        let factor = side_max.map_or("1".to_owned(), |side| format!("min(1,{side}/max(iw*sar,ih))"));
        let hdr = self.hdr();
        // Where a video does not name its matrix, ffmpeg takes BT.601, but players do that only below HD.
        let is_hd = self.stored_size().is_some_and(|(width, height)| width >= 1280 || height > 576);
        let matrix = match self.value("color_space") {
            Some("unknown") if hdr.is_some() => "bt2020",
            Some("unknown") if is_hd => "bt709",
            _ => "auto",
        };
        // The exact way takes several times as long, but the curves of HDR magnify small errors.
        let flags = if hdr.is_some() { "bicubic+accurate_rnd+full_chroma_int" } else { "bicubic" };
        let scale = format!(
            "scale=w='max(1,round(iw*sar*{factor}))':h='max(1,round(ih*{factor}))':in_color_matrix={matrix}:flags={flags}"
        );
        let convert = hdr.map_or(String::new(), |hdr| format!("format=gbrp16le,{},", hdr.ffmpeg_filter()));
        // The frames must no longer say that they are HDR, or a PNG of them would.
        let label = "setparams=color_primaries=bt709:color_trc=iec61966-2-1";
        format!("{deinterlace}{timing},{scale},{convert}format=rgb24|rgba,setsar=1,{label}")
    }
}

/// The filter that makes a picture upright. `orientation` is numbered as in EXIF.
pub(crate) fn turning_filter(orientation: u8) -> &'static str {
    match orientation {
        2 => "hflip",
        3 => "hflip,vflip",
        4 => "vflip",
        5 => "transpose=cclock_flip",
        6 => "transpose=clock",
        7 => "transpose=clock_flip",
        8 => "transpose=cclock",
        _ => "null",
    }
}

fn positive(text: &str) -> Option<u32> {
    text.parse().ok().filter(|number| *number > 0)
}
