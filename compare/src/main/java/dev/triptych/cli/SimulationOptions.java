package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Scatter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of a cluster that is not there. */
final class SimulationOptions {
  private static final Pattern NETWORK = Pattern.compile("(\\d+(?:\\.\\d+)?)([GM])bit,(\\d.*)");

  /** As measured on a machine with 2 cores; the network is that of one room. */
  static final Costs USUAL =
      new Costs(
          new Costs.Compute(2e-7, 3e-9, Scatter.NONE),
          new Costs.Software(2e-2, 7e-5, 6e-4, 1.4e-4, 3.5e-5, 8e-9),
          new Costs.Network(1e-4, 1.25e9, 1));

  @Option(
      names = "--costs",
      paramLabel = "FILE",
      description =
          "Cost model written by compare or measure (default: a built-in model of a 2-core"
              + " machine).")
  @Nullable Path costs;

  @Option(
      names = "--network",
      paramLabel = "RATE,LATENCY",
      description =
          "Bandwidth and latency between hosts, such as 10Gbit,0.2ms or 100Mbit,20ms"
              + " (default: from --costs, otherwise 10Gbit,0.1ms).")
  @Nullable String network;

  @Option(
      names = "--sweep",
      paramLabel = "NAME=FROM..TO",
      description =
          "Plot training time over a range of worker counts (workers=4..4096), straggler"
              + " slowdowns (slowness=1,10,100), bandwidth (Mbit/s) or latency (ms).")
  @Nullable Sweep sweep;

  // Of a sweep, instead of what --network and --costs say.
  @Nullable Double bandwidth;
  @Nullable Double latency;

  /** What things take on the cluster. */
  Costs costs() {
    Costs all = costs == null ? USUAL : CostsFile.read(costs);
    Costs.Network usual = all.network();
    Costs.Network there = network == null ? usual : network(network, usual.workersPerHost());
    return all.with(
        new Costs.Network(
            latency == null ? there.latency() : latency,
            bandwidth == null ? there.bandwidth() : bandwidth,
            there.workersPerHost()));
  }

  private static Costs.Network network(String text, int workersPerHost) {
    Matcher matcher = NETWORK.matcher(text);
    require(
        matcher.matches(),
        "--network: expected RATE,LATENCY such as 10Gbit,0.2ms, got \"%s\"",
        text);
    Duration latency = OptionValues.duration(matcher.group(3));
    double bits = Double.parseDouble(matcher.group(1)) * (matcher.group(2).equals("G") ? 1e9 : 1e6);
    return new Costs.Network(latency.toNanos() / 1e9, bits / Byte.SIZE, workersPerHost);
  }
}
