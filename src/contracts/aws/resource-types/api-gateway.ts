import type { AwsResourceType } from './resource-type.ts';

const common = {
  namespaces: ['AWS/ApiGateway'],
  datadog: { prefixes: ['aws.apigateway'] },
  reads: ['apigateway:GET'],
} satisfies Partial<AwsResourceType>;

const signals: AwsResourceType['signals'] = {
  Count: { role: 'traffic', statistic: 'SampleCount', unit: '/min' },
  Latency: { role: 'latency', statistic: 'Average', unit: 'ms' },
  IntegrationLatency: { role: 'latency', statistic: 'Average', unit: 'ms' },
};

/** A REST API. Its metrics have its name, and not its ID. */
export const restApi: AwsResourceType = {
  ...common,
  kind: 'AWS::ApiGateway::RestApi',
  dimensions: { name: 'ApiName' },
  readsOnly: [
    'arn:*:apigateway:*::/restapis',
    'arn:*:apigateway:*::/restapis/*/resources',
    'arn:*:apigateway:*::/restapis/*/authorizers',
    'arn:*:apigateway:*::/vpclinks',
  ],
  signals: {
    ...signals,
    '5XXError': { role: 'errors', statistic: 'Sum' },
    '4XXError': { role: 'errors', statistic: 'Sum' },
  },
};

/** An HTTP or WebSocket API. Its name is its ID. */
export const httpApi: AwsResourceType = {
  ...common,
  kind: 'AWS::ApiGatewayV2::Api',
  dimensions: { name: 'ApiId' },
  readsOnly: [
    'arn:*:apigateway:*::/apis',
    'arn:*:apigateway:*::/apis/*/integrations',
    'arn:*:apigateway:*::/apis/*/authorizers',
  ],
  signals: { ...signals, '5xx': { role: 'errors', statistic: 'Sum' }, '4xx': { role: 'errors', statistic: 'Sum' } },
  inspect: { command: 'apigatewayv2 get-integrations --api-id' },
};
