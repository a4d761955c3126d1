package dev.triptych.gossip.rounds;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The links on which messages were sent but did not arrive. */
final class BrokenLinks {
  private static final int MAX_GROUPS = 4;

  private final Map<Integer, Set<Integer>> receiversBySender = new TreeMap<>();

  void add(int sender, int receiver) {
    receiversBySender.computeIfAbsent(sender, unused -> new TreeSet<>()).add(receiver);
  }

  boolean isEmpty() {
    return receiversBySender.isEmpty();
  }

  /** Groups the senders that miss the same receivers. An isolated node misses most and is first. */
  String describe() {
    Map<Set<Integer>, Set<Integer>> groups = new LinkedHashMap<>();
    receiversBySender.forEach(
        (sender, receivers) ->
            groups.computeIfAbsent(receivers, unused -> new TreeSet<>()).add(sender));
    return groups.keySet().stream()
        .sorted(Comparator.comparingInt(receivers -> -receivers.size()))
        .limit(MAX_GROUPS)
        .map(receivers -> "nodes " + groups.get(receivers) + " cannot reach nodes " + receivers)
        .collect(Collectors.joining(", ", "", groups.size() > MAX_GROUPS ? ", and so on," : ""));
  }
}
