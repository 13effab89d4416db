import * as z from 'zod';

/**
 * What an alert, incident, finding or plan is about.
 *
 * `kind` is a Kubernetes kind (`Deployment`, `Node`), a CloudFormation resource type (`AWS::RDS::DBInstance`), or one of:
 * - A Kubernetes kind with its API group, such as `Certificate.cert-manager.io`.
 * - `Workload`: a Kubernetes workload whose kind the alert does not state.
 * - An Azure or Google Cloud resource type, such as `microsoft.sql/servers` or `gcp/cloudsql_database`.
 * - `TargetGroup`, `ApplicationLoadBalancer` or `NetworkLoadBalancer`: a Service or Ingress, known by the name of what
 *   the AWS Load Balancer Controller created for it.
 * - `Host`: a machine.
 * - `Application`: a service that is known only by its name.
 */
export const Resource = z.strictObject({
  kind: z.string(),
  namespace: z.string().optional(),
  name: z.string(),
  container: z.string().optional(),
  /** The AWS region, if known. */
  region: z.string().optional(),
  /** The AWS account ID, if known. */
  account: z.string().optional(),
});
export type Resource = z.infer<typeof Resource>;

/**
 * Whether the resource is in AWS. Its `name` is then the value of its CloudWatch dimension. `namespace` holds the parent:
 * the cluster of an ECS service or node group, or the load balancer of a target group.
 */
export const isAwsResource = ({ kind }: Pick<Resource, 'kind'>): boolean => kind.startsWith('AWS::');

/** Whether the resource can only be in a Kubernetes cluster. */
export const isKubernetesResource = ({ kind }: Pick<Resource, 'kind'>): boolean =>
  /^\w[\w.-]*$/.test(kind) && kind !== 'Host' && kind !== 'Application';

const workloadKinds = new Set([
  'Workload',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'Rollout',
  'Job',
  'CronJob',
  'Pod',
]);

/** Whether the resource is a workload, or a name that monitoring systems use for one. */
export const isApplicationResource = ({ kind }: Pick<Resource, 'kind'>): boolean =>
  workloadKinds.has(kind) || kind === 'Service' || kind === 'Application';
