import type { AwsResourceType } from './resource-type.ts';

const common = {
  namespaces: ['AWS/ApplicationELB', 'AWS/NetworkELB'],
  selectNamespace: ({ LoadBalancer }) => (LoadBalancer?.startsWith('net/') ? 'AWS/NetworkELB' : undefined),
  datadog: { prefixes: ['aws.applicationelb', 'aws.networkelb'] },
  reads: [
    'elasticloadbalancing:DescribeLoadBalancers',
    'elasticloadbalancing:DescribeTags',
    'elasticloadbalancing:DescribeTargetGroups',
    'elasticloadbalancing:DescribeTargetHealth',
  ],
} satisfies Partial<AwsResourceType>;

/** A target group. Its name is `targetgroup/NAME/ID`. */
export const targetGroup: AwsResourceType = {
  ...common,
  kind: 'AWS::ElasticLoadBalancingV2::TargetGroup',
  dimensions: { name: 'TargetGroup', parent: 'LoadBalancer' },
  arn: /^elasticloadbalancing:(?<name>targetgroup\/.+)$/,
  signals: {
    RequestCount: { role: 'traffic', statistic: 'Sum' },
    HTTPCode_Target_5XX_Count: { role: 'errors', statistic: 'Sum' },
    TargetResponseTime: { role: 'latency', statistic: 'Average', unit: 's' },
    HealthyHostCount: { role: 'capacity', statistic: 'Minimum' },
  },
  releaseSignals: {
    medianTime: { metric: 'TargetResponseTime', statistic: 'p50' },
    rejections: { metric: 'HTTPCode_Target_4XX_Count', statistic: 'Sum' },
  },
};

/** An Application or Network Load Balancer. Its name is `app/NAME/ID` or `net/NAME/ID`. */
export const loadBalancer: AwsResourceType = {
  ...common,
  kind: 'AWS::ElasticLoadBalancingV2::LoadBalancer',
  dimensions: { name: 'LoadBalancer' },
  arn: /^elasticloadbalancing:loadbalancer\/(?<name>(?:app|net)\/.+)$/,
  signals: {
    RequestCount: { role: 'traffic', statistic: 'Sum' },
    HTTPCode_ELB_5XX_Count: { role: 'errors', statistic: 'Sum' },
    HTTPCode_Target_5XX_Count: { role: 'errors', statistic: 'Sum' },
  },
  otherUnits: [[/^TargetResponseTime$/, 's']],
};

/** A listener with its rules. Its name is that of its load balancer, followed by `/ID`. Only a model reads it. */
export const listener: AwsResourceType = {
  kind: 'AWS::ElasticLoadBalancingV2::Listener',
  namespaces: [],
  signals: {},
  reads: ['elasticloadbalancing:DescribeListeners', 'elasticloadbalancing:DescribeRules'],
};
