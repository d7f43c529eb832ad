//! A topological sort that tolerates cycles, for kustomizations and deployed folders that include each other.

/// Sorts the nodes of a graph so that each comes before the nodes that it can reach, except within a cycle. `edges[n]` lists
/// the nodes that node `n` points to.
pub(crate) fn sources_first(edges: &[Vec<usize>]) -> Vec<usize> {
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
