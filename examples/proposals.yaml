# Plans for the demo cluster: mendgate approvals submit examples/proposals.yaml
reference: load-test-42
cluster: demo
namespace: shop
proposals:
  - action: workload.scale
    target: { kind: Deployment, name: web }
    params: { replicas: 4 }
    reason: The load test needs twice the usual capacity.
