//! Draws the picture of a rotation that the README shows: one row for each Pod, and one mark for each login.
//!
//! The picture has a panel for each kind of rotation, above one time axis. The file is written only with `COVENANT_UPDATE=1`.

use std::fmt::Write as _;
use std::ops::Range;
use std::{env, fs};

const FILE: &str = "docs/rotation.svg";
const MAX_BYTES: usize = 50_000;

// The picture has no background, so each colour has enough contrast against both white and black.
const GREY: &str = "#737b86";
const BLUE: &str = "#2f81f7";
const ORANGE: &str = "#bf7d00";
const RED: &str = "#e5323e";

const WIDTH: u32 = 840;
const LEGEND_HEIGHT: usize = 30;
const PANEL_HEIGHT: usize = 155;
const PANEL_TOPS: [usize; 2] = [LEGEND_HEIGHT, LEGEND_HEIGHT + PANEL_HEIGHT];
/// The vertical position and the horizontal range of the time axis.
const AXIS: usize = LEGEND_HEIGHT + 2 * PANEL_HEIGHT;
const LEFT: f64 = 90.0;
const RIGHT: f64 = 820.0;
/// The baseline of the title, the centre of the first row, and the distance between rows, within a panel.
const TITLE: usize = 22;
const FIRST_ROW: usize = 44;
const ROW_HEIGHT: usize = 19;

/// One login of a Pod.
pub struct Attempt {
    /// When the login attempt ended, in seconds since boot.
    pub uptime: f64,
    pub pod: String,
    pub role: String,
    pub error: Option<String>,
}

/// The time axis of both panels. Its times are seconds since boot.
pub struct Axis {
    pub window: Range<f64>,
    /// When the rotations were requested, which the axis shows as zero.
    pub requested: f64,
}

impl Axis {
    fn x(&self, uptime: f64) -> f64 {
        let Range { start, end } = self.window;
        LEFT + (uptime - start) / (end - start) * (RIGHT - LEFT)
    }

    /// The axis with its labels, and a line through both panels at the request.
    fn draw(&self) -> String {
        let mut svg = String::new();
        let zero = self.x(self.requested);
        let mut lines = format!("M{LEFT} {AXIS}H{RIGHT}");
        // The line leaves out the panels' titles.
        for top in PANEL_TOPS {
            write!(lines, "M{zero:.1} {}V{}", top + TITLE + 8, top + PANEL_HEIGHT).unwrap();
        }
        let length = self.window.end - self.requested;
        let step = if length > 15.0 { 5 } else { 2 };
        for second in (0..).step_by(step).map(f64::from).take_while(|second| *second <= length) {
            let x = self.x(self.requested + second);
            let label = if second == 0.0 { "request".to_owned() } else { format!("{second} s") };
            write!(lines, "M{x:.1} {AXIS}v5").unwrap();
            write!(svg, r#"<text x="{x:.1}" y="{}" text-anchor="middle">{label}</text>"#, AXIS + 20).unwrap();
        }
        write!(svg, r#"<path d="{lines}" fill="none" stroke="{GREY}"/>"#).unwrap();
        svg
    }
}

/// Draws the picture from the logins during both kinds of rotation.
pub fn update(one_login: &[Attempt], two_logins: &[Attempt], axis: &Axis) {
    let height = AXIS + 30;
    let lines = [
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="14" fill="{GREY}">"#
        ),
        "<title>The logins of two Deployments' Pods during a password rotation</title>".to_owned(),
        legend(),
        panel(PANEL_TOPS[0], "One login: the password is replaced at once", one_login, axis),
        panel(
            PANEL_TOPS[1],
            "Two logins (spec.rotation): the old one works until its Pods are gone",
            two_logins,
            axis,
        ),
        axis.draw(),
    ];
    let picture = lines.join("\n") + "\n</svg>\n";
    if env::var_os("COVENANT_UPDATE").is_some() {
        assert!(picture.len() <= MAX_BYTES, "{} bytes; run this on an idle machine", picture.len());
        fs::write(FILE, picture).unwrap();
    }
}

fn legend() -> String {
    let mut svg = String::new();
    let mut x = LEFT;
    for (marks, colour, label) in [
        (tick as fn(f64, usize) -> String, BLUE, "login as the first role"),
        (tick, ORANGE, "login as the second role"),
        (cross, RED, "failed login"),
    ] {
        svg += &path(&marks(x, 14), colour);
        write!(svg, r#"<text x="{}" y="19">{label}</text>"#, x + 12.0).unwrap();
        x += 220.0;
    }
    svg
}

fn panel(top: usize, title: &str, attempts: &[Attempt], axis: &Axis) -> String {
    let failures = attempts.iter().filter(|attempt| attempt.error.is_some()).count();
    let mut svg = format!(r#"<g transform="translate(0 {top})">"#);
    write!(svg, r#"<text x="4" y="{TITLE}" font-size="15" font-weight="bold">{title}</text>"#).unwrap();
    write!(
        svg,
        r#"<text x="{RIGHT}" y="{TITLE}" font-size="15" font-weight="bold" text-anchor="end">{failures} of {} logins failed</text>"#,
        attempts.len()
    )
    .unwrap();

    let mut old_pods = 0;
    for (row, logins) in by_pod(attempts).into_iter().enumerate() {
        let y = FIRST_ROW + row * ROW_HEIGHT;
        let label = if logins[0].uptime < axis.requested {
            old_pods += 1;
            format!("old Pod {old_pods}")
        } else {
            format!("new Pod {}", row + 1 - old_pods)
        };
        write!(svg, r#"<text x="4" y="{}">{label}</text>"#, y + 5).unwrap();
        let mut ticks = String::new();
        let mut crosses = String::new();
        for login in &logins {
            match login.error {
                None => ticks += &tick(axis.x(login.uptime), y),
                Some(_) => crosses += &cross(axis.x(login.uptime), y),
            }
        }
        // A Pod takes its role from a variable, so it never changes.
        let colour = if logins[0].role.starts_with('_') { ORANGE } else { BLUE };
        svg += &path(&ticks, colour);
        svg += &path(&crosses, RED);
    }
    svg + "</g>"
}

/// Groups the attempts by their Pod, in the order in which the Pods first appear.
fn by_pod(attempts: &[Attempt]) -> Vec<Vec<&Attempt>> {
    let mut pods: Vec<Vec<&Attempt>> = Vec::new();
    for attempt in attempts {
        match pods.iter_mut().find(|logins| logins[0].pod == attempt.pod) {
            Some(logins) => logins.push(attempt),
            None => pods.push(vec![attempt]),
        }
    }
    pods
}

fn tick(x: f64, y: usize) -> String {
    format!("M{x:.1} {}v12", y - 6)
}

fn cross(x: f64, y: usize) -> String {
    format!("M{:.1} {}l8 8m0-8l-8 8", x - 4.0, y - 4)
}

fn path(marks: &str, colour: &str) -> String {
    if marks.is_empty() {
        return String::new();
    }
    format!(r#"<path d="{marks}" fill="none" stroke="{colour}" stroke-width="2.5"/>"#)
}
