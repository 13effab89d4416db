import {
  DescribeListenersCommand,
  DescribeLoadBalancersCommand,
  DescribeRulesCommand,
  DescribeTagsCommand,
  DescribeTargetGroupsCommand,
  DescribeTargetHealthCommand,
  ElasticLoadBalancingV2Client,
  paginateDescribeLoadBalancers,
  paginateDescribeTargetGroups,
  type Tag,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import pMap from 'p-map';
import { type AwsRef, awsKinds } from '../../contracts/aws/resources.ts';
import { type Described, findRefs, type Listing, readPages, type Session } from './session.ts';

const maxMembers = 20;
const maxListedBalancers = 50;

/** Describes a load balancer. Its target groups are related resources. */
export async function describeLoadBalancer({ config, toArn }: Session, { name }: AwsRef): Promise<Described> {
  const client = new ElasticLoadBalancingV2Client(config);
  const arn = toArn('elasticloadbalancing', `loadbalancer/${name}`);
  const balancer = (await client.send(new DescribeLoadBalancersCommand({ LoadBalancerArns: [arn] })))
    .LoadBalancers?.[0];
  if (balancer === undefined) return undefined;
  const { TargetGroups } = await client.send(new DescribeTargetGroupsCommand({ LoadBalancerArn: arn, PageSize: 100 }));
  return {
    state: { kind: awsKinds.loadBalancer, arn, status: balancer.State?.Code },
    properties: balancer.SecurityGroups && { securityGroups: balancer.SecurityGroups },
    related: TargetGroups?.map((group) => ({
      kind: awsKinds.targetGroup,
      namespace: name,
      name: group.TargetGroupArn?.split(':')[5],
    })),
  };
}

/** Describes a target group and the health of its targets. */
export async function describeTargetGroup({ config, optional, toArn }: Session, { name }: AwsRef): Promise<Described> {
  const client = new ElasticLoadBalancingV2Client(config);
  const arn = toArn('elasticloadbalancing', name);
  const group = (await client.send(new DescribeTargetGroupsCommand({ TargetGroupArns: [arn] }))).TargetGroups?.[0];
  if (group === undefined) return undefined;
  const [{ TargetHealthDescriptions = [] }, tagged] = await Promise.all([
    client.send(new DescribeTargetHealthCommand({ TargetGroupArn: arn })),
    optional('tags', client.send(new DescribeTagsCommand({ ResourceArns: [arn] }))),
  ]);
  const targets = TargetHealthDescriptions.map(({ TargetHealth: health }) => ({
    state: health?.State,
    reason: [health?.Reason, health?.Description].filter(Boolean).join(': '),
  }));
  const groups = [...Map.groupBy(targets, ({ state, reason }) => `${state} ${reason}`).values()];
  // A query string can contain a token.
  const path = group.HealthCheckPath?.split('?')[0];
  return {
    state: {
      kind: awsKinds.targetGroup,
      arn,
      loadBalancer: group.LoadBalancerArns?.[0]?.split(':loadbalancer/')[1],
      healthCheck: [group.HealthCheckProtocol, group.HealthCheckPort, path].filter(Boolean).join(' '),
      targets: groups.map((same) => ({ state: same[0]?.state, reason: same[0]?.reason, count: same.length })),
      vpc: group.VpcId,
      // The address of a draining target may already belong to another pod.
      members: TargetHealthDescriptions.filter(({ TargetHealth }) => TargetHealth?.State !== 'draining')
        .sort((a, b) => Number(a.TargetHealth?.State === 'healthy') - Number(b.TargetHealth?.State === 'healthy'))
        .flatMap(({ Target }) => (Target ? { id: Target.Id, port: Target.Port } : []))
        .slice(0, maxMembers),
      createdFor: readControllerTags(tagged?.TagDescriptions?.[0]?.Tags ?? []),
    },
    properties: {
      healthCheckIntervalSeconds: group.HealthCheckIntervalSeconds,
      healthCheckTimeoutSeconds: group.HealthCheckTimeoutSeconds,
      unhealthyThresholdCount: group.UnhealthyThresholdCount,
      expectedCodes: group.Matcher?.HttpCode ?? group.Matcher?.GrpcCode,
    },
  };
}

/** Reads the tags of the AWS Load Balancer Controller, of EKS Auto Mode and of the legacy cloud provider. */
function readControllerTags(tags: readonly Tag[]) {
  const find = (key: RegExp, value: RegExp) =>
    tags.flatMap(({ Key = '', Value = '' }) => (key.test(Key) && value.exec(Value)?.[1]) || [])[0];
  const cluster =
    find(/^(elbv2\.k8s\.aws\/cluster|eks:eks-cluster-name)$/, /^([\w.-]{1,100})$/) ??
    tags.flatMap(({ Key = '' }) => /^kubernetes\.io\/cluster\/([\w.-]{1,100})$/.exec(Key)?.[1] ?? [])[0];
  const objectName = /^([a-z\d-]{1,63}\/[a-z\d.-]{1,253})(?::|$)/;
  if (cluster === undefined) return undefined;
  return {
    cluster,
    service: find(/^(service\.(k8s\.aws|eks\.amazonaws\.com)\/stack|kubernetes\.io\/service-name)$/, objectName),
    ingressBackend: find(/^ingress\.(k8s\.aws|eks\.amazonaws\.com)\/resource$/, objectName),
  };
}

/** Lists the ARNs of the load balancers. */
export const listLoadBalancers = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeLoadBalancers({ client: new ElasticLoadBalancingV2Client(config) }, {}), (page) =>
    page.LoadBalancers?.map((item) => item.LoadBalancerArn),
  );

/** Lists the target groups, each with its load balancer. */
export const listTargetGroups = ({ config }: Session): Promise<Listing> =>
  readPages(paginateDescribeTargetGroups({ client: new ElasticLoadBalancingV2Client(config) }, {}), (page) =>
    page.TargetGroups?.map(({ TargetGroupArn = '', LoadBalancerArns }) => {
      const namespace = LoadBalancerArns?.[0]?.split(':loadbalancer/')[1];
      return { kind: awsKinds.targetGroup, ...(namespace && { namespace }), name: TargetGroupArn.split(':')[5] ?? '' };
    }),
  );

/** Lists the listeners of the first load balancers. The Cloud Control API cannot list them across load balancers. */
export async function listListeners(session: Session): Promise<Listing> {
  const client = new ElasticLoadBalancingV2Client(session.config);
  const { items, isPartial } = await listLoadBalancers(session);
  const pages = await pMap(
    items.slice(0, maxListedBalancers),
    (arn) => client.send(new DescribeListenersCommand({ LoadBalancerArn: String(arn) })),
    { concurrency: 5 },
  );
  return {
    items: pages.flatMap(({ Listeners = [] }) =>
      Listeners.map(({ ListenerArn }) => ListenerArn?.split(':listener/')[1]),
    ),
    isPartial: isPartial || items.length > maxListedBalancers,
  };
}

/** Describes a listener with its rules. Its load balancer and the target groups that it forwards to are related. */
export async function describeListener(session: Session, { name }: AwsRef): Promise<Described> {
  const client = new ElasticLoadBalancingV2Client(session.config);
  const arn = session.toArn('elasticloadbalancing', `listener/${name}`);
  const listener = (await client.send(new DescribeListenersCommand({ ListenerArns: [arn] }))).Listeners?.[0];
  if (listener === undefined) return undefined;
  const page = await session.optional('rules', client.send(new DescribeRulesCommand({ ListenerArn: arn })));
  const Rules = page?.Rules?.filter(({ IsDefault }) => !IsDefault).map(({ RuleArn: _, ...rule }) => rule);
  const properties = { ...listener, Rules };
  return { state: { kind: 'Other', arn }, properties, related: findRefs(session, properties).map(({ ref }) => ref) };
}
