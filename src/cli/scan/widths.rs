//! Measures the columns of the text report's tables.

/// The maximum width to which a column is padded, so that one long cell does not stretch every row.
const WIDEST: usize = 60;

/// The width to which each column is padded.
pub(super) fn widths(columns: &[&str], rows: &[Vec<String>]) -> Vec<usize> {
    let mut widths: Vec<usize> = columns.iter().map(|title| title.len()).collect();
    for row in rows {
        let lengths = row.iter().map(|cell| cell.chars().count());
        for (width, length) in widths.iter_mut().zip(lengths).filter(|(_, length)| *length <= WIDEST) {
            *width = length.max(*width);
        }
    }
    widths
}
