package dev.triptych.async.protocol;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Answer.ShardCut;
import dev.triptych.async.protocol.Answer.SnapshotSummary;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.StalenessHistogram;
import java.nio.DoubleBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/** A sample of every message. */
public final class Samples {
  private static final ShardId SHARD = new ShardId(0x1234_5678_9abcL, 3);

  private Samples() {}

  /** Requests, an open run first. */
  public static List<ShardRequest> requests() {
    ShardSettings settings =
        new ShardSettings(
            4,
            3,
            new Sgd(),
            new StepSize(StepSize.Schedule.INVERSE_SQRT, 0.25),
            Consistency.ssp(3),
            1000,
            5000,
            7,
            40,
            DelayRule.parse("dc-asgd:0.5"),
            InitialWeights.zero());
    Selection keys = Selection.of(new int[] {0, 2});
    Selection range = Selection.range(0, 2).in(ValueFormat.FLOAT32);
    Gradient floats =
        Gradient.of(Selection.all().in(ValueFormat.FLOAT32), new double[] {0.5, -0.25, 3});
    Gradient bytes = new Gradient(range.in(ValueFormat.INT8), new double[] {127, -3}, 3);
    Gradient dense = Gradient.dense(new double[] {1, -2.5, Double.MIN_VALUE});
    Gradient sparse = Gradient.sparse(new int[] {0, 2}, new double[] {4, 5});
    return Stream.<Request>of(
            new Request.OpenRun(settings),
            new Request.OpenRun(
                settings.with(
                    settings.length(),
                    new InitialWeights.Drawn(
                        5, 6, 3, 1, List.of(new InitialWeights.Range(1L << 33, 0.25))))),
            new Request.OpenRun(
                settings.with(
                    settings.length(), new InitialWeights.Given(new double[] {1, -2, 0.5}))),
            new Request.OpenRun(
                settings.with(
                    settings.length(),
                    InitialWeights.WithIntercept.of(
                        new InitialWeights.Drawn(5, 6, 3, 1, List.of()), 2, -4))),
            new Request.ExtendRun(10_000),
            new Request.MoveBudget(20_000),
            new Request.RemoveWorker(2),
            new Request.Status(),
            new Request.FetchWeights(12, Selection.all()),
            new Request.FetchWeights(Request.FetchWeights.NOW, Selection.all()),
            new Request.ListSnapshots(13, 2),
            new Request.DropSnapshots(13, 7),
            new Request.FetchWeights(13, Selection.of(new int[] {0, 2})),
            new Request.CallFunction(7, "dev.acme.Größe", new double[] {3}),
            new Request.Queue(),
            new Request.Hello(1, 77, 5),
            new Request.Pull(1, 77, 0, Selection.all()),
            new Request.Pull(2, 77, 5, keys),
            new Request.Push(1, 77, 0, 0, 128, dense, null),
            new Request.Push(1, 77, 0, 0, 128, dense, Selection.all()),
            new Request.Push(1, 77, 1, 0, 128, sparse, keys),
            new Request.Pull(0, 77, 0, range),
            new Request.Push(1, 77, 2, 0, 128, floats, range),
            new Request.Push(1, 77, 3, 0, 128, bytes, null),
            new Request.Push(
                1, 77, 4, 0, 128, Gradient.of(Selection.lastPull(2), new double[] {6, 7}), keys),
            new Request.Follow(3, "127.0.0.1:7171"),
            new Request.Unfollow(4, "127.0.0.1:7171"),
            new Request.Promote(5),
            new Request.Retire(0),
            new Request.ReplicaStatus(true),
            new Request.Replicate(
                5,
                List.of(
                    new Request.Entry(1, 2, 3, new Request.Hold()),
                    new Request.Entry(2, 3, 4, new Request.Push(1, 77, 0, 0, 128, dense, null)))),
            new Request.Install(5, 0, 3, new byte[] {1, 2, 3}),
            new Request.Locate(),
            new Request.Hold(),
            new Request.Release(),
            new Request.Cut(),
            new Request.Freeze(7),
            new Request.FetchState(7, 1 << 20),
            new Request.ResumeRun(5000),
            new Request.CloseRun())
        .map(request -> request.to(SHARD))
        .toList();
  }

  /** Answers. */
  public static List<Answer> answers() {
    StalenessHistogram staleness = new StalenessHistogram();
    staleness.add(0);
    staleness.add(9);
    ShardStatus status =
        new ShardStatus(
            RunPhase.DIVERGED,
            12,
            13,
            999,
            123_456_789L,
            1,
            2,
            33,
            3,
            4,
            5,
            6,
            7,
            List.of(0, 3),
            new long[] {1, 2, 3, 4},
            new long[] {5, 6, 7, 8},
            staleness,
            List.of(staleness, new StalenessHistogram()));
    DoubleBuffer values = DoubleBuffer.wrap(new double[] {1, 2, -3});
    return List.of(
        new Answer.Done(),
        new Answer.Status(status),
        new Answer.FunctionResult(new double[] {1, -0.5}),
        new Answer.Rejected(Answer.Reason.FENCED, "zurückgewiesen"),
        new Answer.Resume(RunPhase.RUNNING, 17, 5),
        new Answer.Weights(RunPhase.RUNNING, 8, values, ValueFormat.FLOAT64),
        new Answer.Weights(RunPhase.RUNNING, 8, values, ValueFormat.FLOAT32),
        new Answer.SnapshotList(
            List.of(
                new SnapshotSummary(1, 2, 3, 4, 5, 6.5, 2.5),
                new SnapshotSummary(7, 8, 9, 10, 11, 0, 0))),
        new Answer.Queued(17),
        new Answer.Accepted(RunPhase.DONE, 9),
        new Answer.ReplicaState(
            Answer.Role.BACKUP, 4, List.of("127.0.0.1:7171"), List.of("other:1"), "no", true),
        new Answer.Replicated(true, 4, 99),
        new Answer.Places(List.of("127.0.0.1:7171")),
        new Answer.Cut(
            new ShardCut(
                RunPhase.RUNNING,
                new long[] {3, 4},
                BitSet.valueOf(new long[] {2}),
                BitSet.valueOf(new long[] {1}))),
        new Answer.Frozen(1234),
        new Answer.StatePart(new byte[] {4, 5}));
  }
}
