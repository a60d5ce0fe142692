//! Points and boxes on the Earth, in degrees.

/// The length of a degree of latitude.
pub(super) const KM_PER_DEGREE: f64 = 111.2;

/// Where a photo was taken, or where a town is.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Position {
    pub(super) latitude: f64,
    pub(super) longitude: f64,
}

impl Position {
    /// `None` for what is not on the Earth, and for 0,0, which cameras write when they do not know where they are.
    pub fn new(latitude: f64, longitude: f64) -> Option<Self> {
        let is_on_earth = latitude.abs() <= 90.0 && longitude.abs() <= 180.0;
        (is_on_earth && (latitude, longitude) != (0.0, 0.0)).then_some(Self { latitude, longitude })
    }

    /// Degrees north of the equator, from -90 to 90.
    pub fn latitude(self) -> f64 {
        self.latitude
    }

    /// Degrees east of Greenwich, from -180 to 180.
    pub fn longitude(self) -> f64 {
        self.longitude
    }
}

/// A box with its edges. If `west` is greater than `east`, it crosses the date line.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Area {
    /// The least latitude.
    pub south: f64,
    /// The longitude of the left edge.
    pub west: f64,
    /// The greatest latitude.
    pub north: f64,
    /// The longitude of the right edge.
    pub east: f64,
}

impl Area {
    /// Whether a position is in it, or on its edge.
    pub fn contains(&self, position: Position) -> bool {
        let (is_right_of_west, is_left_of_east) =
            (self.west <= position.longitude, position.longitude <= self.east);
        (self.south..=self.north).contains(&position.latitude)
            && match self.west > self.east {
                true => is_right_of_west || is_left_of_east,
                false => is_right_of_west && is_left_of_east,
            }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_and_what_is_out_of_range_are_no_position() {
        for (latitude, longitude) in
            [(0.0, 0.0), (-0.0, 0.0), (90.01, 1.0), (1.0, -180.01), (f64::NAN, 1.0), (1.0, f64::INFINITY)]
        {
            assert_eq!(Position::new(latitude, longitude), None, "{latitude},{longitude}");
        }
        for (latitude, longitude) in [(0.0, 32.0), (51.48, 0.0), (-90.0, 180.0), (90.0, -180.0)] {
            assert!(Position::new(latitude, longitude).is_some(), "{latitude},{longitude}");
        }
    }

    #[test]
    fn an_area_may_cross_the_date_line() {
        let fiji = Area { south: -20.0, west: 177.0, north: -15.0, east: -178.0 };
        let has = |latitude, longitude| fiji.contains(Position { latitude, longitude });
        assert!(has(-18.0, 178.0) && has(-18.0, -179.0) && has(-20.0, 177.0));
        assert!(!has(-18.0, 0.0) && !has(-21.0, 178.0));
    }
}
