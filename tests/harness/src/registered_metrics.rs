//! Lists Covenant's metrics by parsing the source code. Scraping a running process would miss the metrics that have no
//! series yet.

use regex::Regex;

pub struct Metric {
    /// The name as Prometheus stores it, with `_total` for a counter.
    pub name: String,
    /// `counter`, `gauge` or `histogram`.
    pub type_: String,
    pub help: String,
}

pub fn webhook() -> Vec<Metric> {
    registered(include_str!("../../../src/webhook/metrics.rs"))
}

pub fn controller() -> Vec<Metric> {
    let sources = [
        include_str!("../../../src/controller/metrics/mod.rs"),
        include_str!("../../../src/controller/metrics/objects.rs"),
    ];
    sources.into_iter().flat_map(registered).collect()
}

fn registered(source: &str) -> Vec<Metric> {
    let source = source.split("#[cfg(test)]").next().unwrap();
    let call = Regex::new(
        r#"(?:\.register\(|(\w+):(?: \w+ =)?\s+add\(\s*registry,)\s*"(covenant_\w+)",\s*"([^"]+)""#,
    )
    .unwrap();
    let line_break = Regex::new(r"\\\n\s*").unwrap();

    let metric = |found: regex::Captures<'_>| {
        // A metric that is registered without the `add` helper is a histogram. Histograms cannot use that helper, because
        // they need buckets.
        let type_ =
            found.get(1).map_or_else(|| "histogram".to_owned(), |field| type_of(field.as_str(), source));
        let suffix = if type_ == "counter" { "_total" } else { "" };
        let help = line_break.replace_all(&found[3], "").into_owned();
        Metric { name: format!("{}{suffix}", &found[2]), type_, help }
    };

    let mut metrics: Vec<_> = call.captures_iter(source).map(metric).collect();
    assert_eq!(metrics.len(), source.matches("\"covenant_").count(), "a metric is registered in another way");
    metrics.sort_by(|left, right| left.name.cmp(&right.name));
    metrics
}

fn type_of(field: &str, source: &str) -> String {
    // These gauges compute their series when they are scraped.
    if ["problems", "stalled", "unreachable"].contains(&field) {
        return "gauge".to_owned();
    }
    let declaration = Regex::new(&format!(r"\b{field}: (?:Family<.*, )?(Counter|Gauge)")).unwrap();
    declaration.captures(source).unwrap_or_else(|| panic!("no field {field}"))[1].to_lowercase()
}
