# What things take on a cluster, in seconds: for bin/triptych simulate --costs.
# Measured on local[2,4]. Change what you like.
compute:
  batch: 1.97e-07     # a mini-batch, however small
  value: 5.37e-09     # each stored value of its examples, times the model's weights for a feature
  scatter: constant     # or exponential, pareto:2.5, pauses:0.01
software:           # messages, without the network
  job: 3.59e-02       # a Spark job
  hop: 1.55e-04       # all-reduce: from one task to the next
  push: 8.23e-04      # parameter server: a message of a worker and the answer
  apply: 4.11e-04     # what the server does of that, for one worker after the other
  gossip: 3.58e-05    # a message to a neighbour
  value: 1.60e-08     # each number in a message
network:            # between two hosts
  latency: 1.00e-04   # one way
  bandwidth: 1.25e+09 # bytes a second, in each direction
  workersPerHost: 1
