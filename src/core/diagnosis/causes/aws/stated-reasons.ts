// The reasons that AWS states when it cannot start a task or an instance, and the remedy for each.

/** A reason that an event of ECS or of an Auto Scaling group can state. */
interface StatedReason {
  pattern: RegExp;
  /** Follows the name of the resource in the title of a finding. */
  summary?: string;
  advice: string;
}

/**
 * The first match applies. An event has no code for its reason, so the patterns are AWS's own wording.
 *
 * @see https://docs.aws.amazon.com/AmazonECS/latest/developerguide/service-event-messages-list.html
 * @see https://docs.aws.amazon.com/AmazonECS/latest/developerguide/stopped-task-error-codes.html
 * @see https://docs.aws.amazon.com/autoscaling/ec2/userguide/ts-as-instancelaunchfailure.html
 */
const statedReasons: readonly StatedReason[] = [
  {
    pattern: /limit on the number of vCPUs|vCPU limit|VcpuLimitExceeded/i,
    summary: "has reached the account's quota of vCPUs",
    advice: "Raise the account's vCPU quota in Service Quotas, or stop other work that counts toward it",
  },
  {
    pattern: /limit on the number of tasks|(?:Instance|MaxSpotInstanceCount)(?:Limit)?Exceeded|quota allows for/i,
    summary: 'has reached a quota of the account',
    advice: 'Raise the quota that the event names in Service Quotas, or stop other work that counts toward it',
  },
  {
    pattern: /Capacity is unavailable|do not have sufficient \S{1,40} capacity|no Spot capacity/i,
    summary: 'gets no capacity from AWS',
    advice: 'AWS has no such capacity now. Allow other Availability Zones or instance types, or use On-Demand capacity',
  },
  {
    pattern: /InsufficientFreeAddressesInSubnet|not enough free addresses/i,
    summary: 'has no free IP addresses in its subnets',
    advice: 'Add a subnet that has free IP addresses',
  },
  {
    pattern: /has insufficient (?:memory|CPU|GPU)|RESOURCE:(?:MEMORY|CPU|GPU|ENI)|No Container Instances were found/i,
    advice: 'Add container instances to the cluster, or reserve less of what the event names in the task definition',
  },
  {
    pattern: /already using a port|RESOURCE:PORTS/i,
    summary: 'needs a host port that is in use',
    advice: 'Use a dynamic host port, or add container instances on which the port is free',
  },
  {
    pattern: /missing an attribute|MemberOf placement constraint|encountered error "?(?:ATTRIBUTE|LOCATION)/i,
    summary: 'requires what no container instance has',
    advice: 'Correct the attributes, constraints or subnets that the tasks require, or add instances that have them',
  },
  {
    pattern: /doesn't have the agent connected|encountered error "?AGENT/i,
    advice: 'Restart the ECS agent on the container instances, or replace them',
  },
  {
    pattern: /CannotPull.*(?:toomanyrequests|429 Too Many|pull rate limit)/i,
    advice: "The registry limits pulls. Give the tasks the registry's credentials, or copy the image to ECR",
  },
  {
    pattern: /CannotPull.*no space left/i,
    advice: 'Give the tasks or their container instances more storage, or use a smaller image',
  },
  {
    pattern: /CannotPull.*matching platform/i,
    advice: "Build the image for the tasks' CPU architecture, or set runtimePlatform to that of the image",
  },
  {
    pattern: /CannotPull.*(?:not found|manifest unknown)/i,
    advice: 'The registry has no such image. Push it, or correct its name and tag in the task definition',
  },
  {
    pattern: /(?:CannotPull|ResourceInitialization).*(?:AccessDenied|not authorized|unauthorized|403 Forbidden)/i,
    advice: 'Allow the task execution role to read what the event names',
  },
  {
    pattern: /ResourceInitialization.*(?:ResourceNotFound|invalid ssm parameters|did not contain json key)/i,
    advice:
      'Create the secret, parameter or log group that the event names, or correct its name in the task definition',
  },
  {
    pattern:
      /(?:CannotPull|ResourceInitialization).*(?:i\/o timeout|deadline exceeded|connection issue|Client\.Timeout)/i,
    advice:
      "The tasks cannot reach what the event names. Check their subnets' routes, VPC endpoints and security groups",
  },
];

/** Returns the reason that an event states, if it is a known one. */
export const findStatedReason = (message: string): StatedReason | undefined =>
  statedReasons.find(({ pattern }) => pattern.test(message));
