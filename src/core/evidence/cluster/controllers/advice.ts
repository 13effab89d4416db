/**
 * Errors that many controllers pass on, with the next step for each. Tried in order; `$1` is the first capture group.
 * Source: AWS API errors, Karpenter, Cluster Autoscaler, the VPC CNI, the AWS Load Balancer Controller, MetalLB,
 * Cilium, kube-vip and container runtimes.
 */
const knownErrors: readonly [RegExp, string][] = [
  [
    /AssumeRoleWithWebIdentity|No OpenIDConnect provider/,
    "Correct the IAM role's trust policy: it must name the cluster's OIDC provider and the ServiceAccount",
  ],
  [
    /assumed-role\/\S{1,100}\/i-[0-9a-f]{8}|NoCredentialProviders|no EC2 IMDS role found|IAM role must be associated/,
    "Give the ServiceAccount its own IAM role with Pod Identity or IRSA, then restart its pods. Do not extend the node's role",
  ],
  [
    /not authorized to perform:? ([\w-]{1,40}:\w{1,80})/,
    'Allow $1 for the IAM role in the error, and check for an explicit deny',
  ],
  [
    /InsufficientFreeAddresses|InsufficientCidrBlocks|aws-cni.{0,100}failed to assign an IP/,
    "Check the free addresses and /28 prefixes of the node's subnet and the ipamd log. Add a subnet if they are used up",
  ],
  [
    /AllocationFailed.{0,400}no available IPs|LoadBalancerIPPool|load balancer: no address(?: pools|es available)/,
    'Create or extend the address pool of the load balancer that runs in the cluster: it has no address for the Service',
  ],
  [
    /auto-discover subnets|unable to (?:resolve|discover) at least/,
    'Tag subnets in two zones with kubernetes.io/role/elb or kubernetes.io/role/internal-elb, or name them in an annotation',
  ],
  [
    /expected exactly one securityGroup tagged/,
    "Keep the kubernetes.io/cluster tag on exactly one of the node's security groups",
  ],
  [
    /CertificateNotFound|no certificate found for host/,
    'Use an issued ACM certificate for the host, in the region of the cluster',
  ],
  [
    /(Subnet|SecurityGroup|AMI)Selector did not match/,
    'Correct the $1 selector of the node class, or tag the resources that it should match',
  ],
  [
    /Insufficient(?:Instance)?Capacity|UnfulfillableCapacity/,
    'Allow more instance types, zones or capacity types: EC2 has no capacity for the current ones',
  ],
  [
    /\b((?:Vcpu|Instance|Volume|Address|RulesPerSecurityGroup)LimitExceeded|MaxSpotInstanceCountExceeded|TooMany(?:LoadBalancers|TargetGroups|Rules))/,
    'Raise the AWS service quota behind $1, or delete unused resources',
  ],
  [
    /max node group size reached|max cluster .{1,30} limit reached|max total nodes/,
    'Raise the maximum size of the node group or cluster, which stops Cluster Autoscaler from adding a node',
  ],
  [
    /backoff after failed scale-up|FailedScaleUp/,
    "Check the node group's scaling activity to find out why new nodes fail to start",
  ],
  [/exceed limits for provisioner|exceed limits for nodepool$/, 'Raise the limits of the Karpenter NodePool'],
  [
    /^(?!.{0,600}exceed limits).{0,600}Failed to schedule pod/,
    "Align the pod's requests, selectors and tolerations with a Karpenter NodePool: none can provide a node",
  ],
  [
    /Insufficient vpc\.amazonaws\.com\/pod-eni/,
    'Security groups for pods need ENABLE_POD_ENI in the VPC CNI, and a node with a trunk interface and free branch interfaces',
  ],
  [
    /access denied by server while mounting/,
    'Allow this client in the NFS export, or in the EFS file system policy and access point',
  ],
  [
    /mount\.nfs4?: Connection timed out|Failed to resolve \S{1,60}\.efs\./,
    "Check that the NFS server, or an EFS mount target in the node's zone, accepts port 2049 from the node",
  ],
  [
    /Node not registered with cluster/,
    "Check the node role's access entry, the user data and the network path to the API server",
  ],
  [
    /driver name (\S{1,100}) not found in the list of registered/,
    'Run the node plugin of CSI driver $1 on this node: check its DaemonSet and tolerations',
  ],
  [
    /(?:seccomp|apparmor) profile/i,
    'Install the profile on all eligible nodes, or use RuntimeDefault. Do not use Unconfined',
  ],
  [
    /error mounting "|mount a directory onto a file|to (?:prepare|provision|create) subPath|SubPath `/,
    'Check mountPath and subPath: subPath must name an existing key, and a file can only be mounted over a file',
  ],
];

/** Returns the next step for a controller's message, if it contains a well-known error. */
export function findAdvice(message: string): string | undefined {
  for (const [pattern, advice] of knownErrors) {
    const match = pattern.exec(message);
    if (match !== null) return advice.replace('$1', () => match[1] ?? '');
  }
  return undefined;
}
