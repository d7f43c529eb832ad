//! Orders things that include each other, cycles and all.

/// The nodes of a graph, given by the targets of each. A node comes before all that it leads to, except within a cycle.
pub fn sources_first(edges: &[Vec<usize>]) -> Vec<usize> {
    let mut is_new = vec![true; edges.len()];
    let mut enter = |node: usize| is_new.get_mut(node).is_some_and(std::mem::take);
    let targets = |node: usize| edges.get(node).into_iter().flatten().copied();
    let mut finished = Vec::with_capacity(edges.len());
    for start in 0..edges.len() {
        let mut stack = if enter(start) { vec![(start, targets(start))] } else { continue };
        while let Some((node, rest)) = stack.last_mut() {
            if let Some(next) = rest.find(|next| enter(*next)) {
                stack.push((next, targets(next)));
            } else {
                finished.push(*node);
                stack.pop();
            }
        }
    }
    finished.reverse();
    finished
}
