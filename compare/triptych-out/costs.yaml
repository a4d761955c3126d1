# Cluster cost model, in seconds, for bin/triptych simulate --costs.
# Written by a run on local[2,4]. You can edit these values.
compute:
  batch: 2.00e-07     # fixed cost per mini-batch
  value: 3.00e-09     # per non-zero value, times the model's weights per feature
  scatter: constant     # or exponential, pareto:2.5, pauses:0.01
software:           # messages, without the network
  job: 2.00e-02       # a Spark job
  hop: 7.00e-05       # all-reduce: from one task to the next
  push: 6.00e-04      # parameter server: one request and response
  apply: 1.40e-04     # the server's serial share of a push
  gossip: 3.50e-05    # a message to a neighbor
  value: 8.00e-09     # each number in a message
network:            # between two hosts
  latency: 1.00e-04   # one way
  bandwidth: 1.25e+09 # bytes per second, in each direction
  workersPerHost: 1
# From real runs of one problem. gradient and messages are factors on compute and
# software; step and start are further seconds per step and per run.
calibration:
  weights: 2000       # applies only to a model of this size
  async: {gradient: 2.60e+01, messages: 1.00e+00, step: 5.31e-07, start: 0.00e+00}
  gossip: {gradient: 7.37e+01, messages: 1.00e+00, step: 9.22e-03, start: 9.93e-02}
  sync-all-reduce: {gradient: 1.89e+01, messages: 1.00e+00, step: 5.79e-03, start: 1.16e-01}
  sync-tree: {gradient: 1.89e+01, messages: 1.00e+00, step: 5.79e-03, start: 1.16e-01}
