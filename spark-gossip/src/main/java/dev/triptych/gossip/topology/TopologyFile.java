package dev.triptych.gossip.topology;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a user's graph: one edge {@code from to [weight]} per line, nodes numbered from 0, {@code
 * #} begins a comment. Edges run both ways unless a line {@code # directed} precedes them.
 *
 * <p>Fields are separated by whitespace, commas or semicolons. A header such as {@code
 * source,target} and NetworkX's edge attributes are accepted.
 *
 * <p>Weights stand on every line or on none. The weight of {@code from to w} is the share that
 * {@code to} gives to {@code from}'s value in its average; a line {@code i i w} is the share that
 * node i gives to its own, which otherwise is what is left of 1.
 */
public final class TopologyFile {
  private static final Pattern DIRECTED = Pattern.compile("(?i)\"?#\\s*directed\"?[\\s,;]*");
  private static final Pattern HEADER =
      Pattern.compile("(?i)(from to|source target|src dst)( weight)?");
  private static final Pattern FIRST_SEPARATOR = Pattern.compile("[^\\s,;]*+\\s*+([,;])");
  private static final Pattern ATTRIBUTES =
      Pattern.compile(
          "\\{\\s*(?:['\"]weight['\"]\\s*:\\s*(?:np\\.float\\d+\\()?([^\\s,)}]+)\\)?\\s*)?}");

  private final String file;
  private final @Nullable Integer numNodes;
  private int lineNumber;
  // By receiver and sender; all 1 where the file gives none.
  private final TreeMap<Integer, TreeMap<Integer, Double>> weights = new TreeMap<>();
  private @Nullable Boolean weighted;

  private TopologyFile(String file, @Nullable Integer numNodes) {
    this.file = file;
    this.numNodes = numNodes;
  }

  /**
   * The graph of a file.
   *
   * @param numNodes null: as many as the file's largest node number asks for
   * @throws InvalidInputException if the file cannot be read or understood; names file and line
   */
  public static Topology read(Path file, @Nullable Integer numNodes) {
    try {
      return parse(file.toString(), text(file).lines().toList(), numNodes);
    } catch (NoSuchFileException e) {
      throw new InvalidInputException(
          "no such topology or file: '%s'; topologies are %s"
              .formatted(file, String.join(", ", Topologies.names())),
          e);
    } catch (IOException e) {
      throw new InvalidInputException(file + ": cannot be read (" + e.getMessage() + ")", e);
    }
  }

  /** Decodes leniently: edges are ASCII, so the encoding of a comment does not matter. */
  private static String text(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    int mark = bytes.length < 2 ? 0 : ((bytes[0] & 0xff) << 8) | (bytes[1] & 0xff);
    boolean utf16 = mark == 0xfeff || mark == 0xfffe;
    String text = new String(bytes, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
    if (text.indexOf('\0') >= 0) {
      throw new InvalidInputException(file + ": is not a text file in UTF-8");
    }
    return text;
  }

  /** The graph of a file's lines. */
  public static Topology parse(String file, List<String> lines, @Nullable Integer numNodes) {
    boolean directed = false;
    TopologyFile read = new TopologyFile(file, numNodes);
    for (String raw : lines) {
      read.lineNumber++;
      // Byte order marks, zero-width spaces and no-break spaces would be invisible in a message.
      String line = raw.replaceAll("\\p{Cf}", "").replaceAll("\\p{Zs}", " ").strip();
      if (read.weights.isEmpty() && DIRECTED.matcher(line).matches()) {
        directed = true;
      } else {
        read.edge(line, directed);
      }
    }
    return read.topology();
  }

  /** Splits at the kind of separator that comes first, which leaves a decimal comma intact. */
  private String[] fields(String edge) {
    Matcher first = FIRST_SEPARATOR.matcher(edge);
    String separator = first.lookingAt() ? first.group(1) : "\\s+";
    int brace = edge.indexOf('{');
    String plain = edge;
    if (brace >= 0) {
      Matcher attributes = ATTRIBUTES.matcher(edge.substring(brace));
      if (!attributes.matches() || edge.substring(0, brace).split(separator, -1).length != 3) {
        throw wrong("expected two nodes, then {} or {'weight': W}, got '" + edge + "'");
      }
      plain = edge.substring(0, brace) + attributes.replaceFirst(" $1");
    }
    return Arrays.stream(plain.strip().split(separator))
        .map(field -> field.strip().replaceFirst("^\"(.*)\"$", "$1"))
        .toArray(String[]::new);
  }

  private void edge(String line, boolean directed) {
    String edge = line.split("#", 2)[0].strip();
    if (edge.matches("[\\s,;]*")) {
      return;
    }
    String[] fields = fields(edge);
    if (weights.isEmpty() && HEADER.matcher(String.join(" ", fields)).matches()) {
      return;
    }
    if (fields.length < 2 || fields.length > 3) {
      throw wrong("expected 'from to [weight]', got '" + line.strip() + "'");
    }
    int from = node(fields[0]);
    int to = node(fields[1]);
    if (weighted != null && weighted != (fields.length == 3)) {
      throw wrong("weights must appear on every line or on none, got '" + line.strip() + "'");
    }
    weighted = fields.length == 3;
    double weight = weighted ? weight(fields[2]) : 1;
    hear(to, from, weight);
    if (!directed) {
      hear(from, to, weight);
    }
  }

  private void hear(int receiver, int sender, double weight) {
    Double before = weights.computeIfAbsent(receiver, key -> new TreeMap<>()).put(sender, weight);
    if (before != null && before != weight) {
      throw wrong(
          "the edge %d %d has weight %s here and %s above"
              .formatted(sender, receiver, weight, before));
    }
  }

  private int node(String field) {
    int node;
    try {
      node = Integer.parseInt(field);
    } catch (NumberFormatException e) {
      throw wrong("expected a node number of 0 or more, got '" + field + "'");
    }
    int limit = numNodes == null ? Topology.MAX_NODES : numNodes;
    if (node < 0 || node >= limit) {
      throw wrong("node " + node + " is outside 0.." + (limit - 1) + " (nodes count from 0)");
    }
    return node;
  }

  private double weight(String field) {
    double weight;
    try {
      weight = Double.parseDouble(field.replace(',', '.'));
    } catch (NumberFormatException e) {
      throw wrong("expected a weight, got '" + field + "'");
    }
    if (!(weight > 0 && weight <= 1)) {
      throw wrong("a weight lies in (0, 1], got " + field);
    }
    return weight;
  }

  private InvalidInputException wrong(String what) {
    return new InvalidInputException(file + ", line " + lineNumber + ": " + what);
  }

  private Topology topology() {
    if (weighted == null) {
      throw new InvalidInputException(file + ": no edges; expected lines 'from to [weight]'");
    }
    int largest = weights.lastKey();
    for (TreeMap<Integer, Double> heard : weights.values()) {
      largest = Math.max(largest, heard.lastKey());
    }
    int[][] senders = new int[numNodes == null ? largest + 1 : numNodes][0];
    weights.forEach(
        (node, heard) ->
            senders[node] =
                heard.keySet().stream().mapToInt(j -> j).filter(j -> j != node).toArray());
    Topology topology = Topology.of(file, senders).reversed();
    return weighted ? topology.weighted(weights) : topology;
  }
}
