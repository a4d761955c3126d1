# Cluster cost model, in seconds, for bin/triptych simulate --costs.
# Written by a run on spark://master:7077. You can edit these values.
compute:
  batch: 2.79e-07     # fixed cost per mini-batch
  value: 2.80e-09     # per non-zero value, times the model's weights per feature
  scatter: constant     # or exponential, pareto:2.5, pauses:0.01
software:           # messages, without the network
  job: 6.27e-02       # a Spark job
  hop: 9.47e-04       # all-reduce: from one task to the next
  push: 1.02e-03      # parameter server: one request and response
  apply: 5.39e-04     # the server's serial share of a push
  gossip: 2.30e-04    # a message to a neighbor
  value: 1.70e-08     # each number in a message
network:            # between two hosts
  latency: 2.95e-05   # one way
  bandwidth: 5.98e+06 # bytes per second, in each direction
  workersPerHost: 1
# From real runs of one problem. gradient and messages are factors on compute and
# software; step and start are further seconds per step and per run.
calibration:
  weights: 220001       # applies only to a model of this size
  async-replicas: {gradient: 1.20e+01, messages: 1.00e+00, step: 0.00e+00, start: 0.00e+00}
  gossip-replicas: {gradient: 3.98e+00, messages: 1.00e+00, step: 0.00e+00, start: 0.00e+00}
  sync-all-reduce-replicas: {gradient: 4.75e+00, messages: 1.00e+00, step: 2.88e-02, start: 0.00e+00}
