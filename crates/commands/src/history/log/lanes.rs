//! Draws the lines of a graph whose nodes stand below each other, with every node above its parents:
//!
//! ```text
//! ○          a node with two parents
//! ├─╮
//! ○ │        these two are concurrent
//! │ │
//! │ ○
//! ├─╯
//! ○          the parent of both
//! ```
//!
//! A *lane* is a column with a line that leads down to a node which has not been drawn yet. At most one lane leads to each node.

/// The two rows that stand to the left of a node's text. They have the same width.
pub(super) struct NodeRows {
    /// The row with the node's symbol.
    pub upper: String,
    /// The row in which the lines to its parents begin.
    pub lower: String,
}

/// For each lane, the node to which it leads; `None` for a free lane.
#[derive(Default)]
pub(super) struct Lanes<'a>(Vec<Option<&'a str>>);

impl<'a> Lanes<'a> {
    /// Draws the next node.
    pub(super) fn draw(&mut self, node: &str, symbol: char, parents: &'a [String]) -> NodeRows {
        let own_lane = self.lane_to(node).unwrap_or_else(|| self.free_lane());
        self.0[own_lane] = None;
        let above = self.0.clone();

        let joined = self.lead_to_parents(own_lane, parents);
        let leftmost = joined.iter().copied().fold(own_lane, usize::min);
        let rightmost = joined.iter().copied().fold(own_lane, usize::max);

        let mut rows = NodeRows { upper: String::new(), lower: String::new() };
        for (lane, below) in self.0.iter().enumerate() {
            let is_passing = above.get(lane).is_some_and(Option::is_some);
            let passing_line = if is_passing { '│' } else { ' ' };
            rows.upper.extend([if lane == own_lane { symbol } else { passing_line }, ' ']);

            let goes_right = (leftmost..rightmost).contains(&lane);
            let lower = if lane == own_lane || joined.contains(&lane) {
                junction(is_passing || lane == own_lane, below.is_some(), lane > leftmost, goes_right)
            } else if goes_right && !is_passing {
                '─'
            } else {
                passing_line
            };
            rows.lower.extend([lower, if goes_right { '─' } else { ' ' }]);
        }

        while self.0.last() == Some(&None) {
            self.0.pop();
        }
        rows
    }

    /// Makes sure that a lane leads to each parent. Returns the lanes that are joined with the node's own.
    fn lead_to_parents(&mut self, own_lane: usize, parents: &'a [String]) -> Vec<usize> {
        let mut joined = Vec::new();
        for parent in parents {
            let lane = match self.lane_to(parent) {
                Some(lane) => lane,
                None if self.0[own_lane].is_none() => own_lane,
                None => self.free_lane(),
            };
            self.0[lane] = Some(parent.as_str());
            joined.push(lane);
        }

        // Two lines that meet go on in the left lane. Otherwise the graph would drift to the right.
        if let [lane] = joined[..]
            && lane > own_lane
        {
            self.0.swap(lane, own_lane);
        }
        joined
    }

    fn lane_to(&self, node: &str) -> Option<usize> {
        self.0.iter().position(|target| *target == Some(node))
    }

    fn free_lane(&mut self) -> usize {
        self.0.iter().position(Option::is_none).unwrap_or_else(|| {
            self.0.push(None);
            self.0.len() - 1
        })
    }
}

/// The character that joins lines from these directions.
fn junction(up: bool, down: bool, left: bool, right: bool) -> char {
    match (up, down, left, right) {
        (true, true, true, true) => '┼',
        (true, true, true, false) => '┤',
        (true, true, false, true) => '├',
        (true, true, false, false) => '│',
        (true, false, true, true) => '┴',
        (true, false, true, false) => '╯',
        (true, false, false, true) => '╰',
        (false, true, true, true) => '┬',
        (false, true, true, false) => '╮',
        (false, true, false, true) => '╭',
        _ => ' ',
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each node is a letter, followed by the letters of its parents.
    fn drawing(nodes: &[&str]) -> Vec<String> {
        let parents: Vec<Vec<String>> =
            nodes.iter().map(|node| node.chars().skip(1).map(String::from).collect()).collect();

        let mut lanes = Lanes::default();
        let mut lines = Vec::new();
        for (node, parents) in nodes.iter().zip(&parents) {
            let rows = lanes.draw(&node[..1], node.chars().next().unwrap(), parents);
            lines.extend([rows.upper, rows.lower].map(|row| row.trim_end().to_owned()));
        }
        lines
    }

    #[test]
    fn concurrent_nodes_get_lanes_of_their_own() {
        let expected = ["d", "├─╮", "c │", "│ │", "│ b", "├─╯", "a", ""];
        assert_eq!(drawing(&["dcb", "ca", "ba", "a"]), expected);
    }

    #[test]
    fn lines_that_meet_go_on_to_the_left() {
        let expected = ["d", "│", "│ c", "│ │", "b │", "├─╯", "a", ""];
        assert_eq!(drawing(&["db", "ca", "ba", "a"]), expected);
    }

    #[test]
    fn a_line_that_is_only_crossed_is_not_joined() {
        let expected = ["e", "│", "│ d", "│ │", "│ │ c", "├─│─╯", "│ b", "├─╯", "a", ""];
        assert_eq!(drawing(&["ea", "db", "ca", "ba", "a"]), expected);
    }
}
