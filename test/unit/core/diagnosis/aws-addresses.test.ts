import { expect, test } from 'vitest';
import { awsKinds } from '../../../../src/contracts/aws/resources.ts';
import { findAwsAddresses, parseProviderId } from '../../../../src/core/evidence/aws/addresses.ts';

test.each([
  ['postgres://app@Orders.c9ak.eu-west-1.rds.amazonaws.com:5432/db', 'database', 'eu-west-1'],
  ['orders.c9ak.rds.cn-north-1.amazonaws.com.cn', 'database', 'cn-north-1'],
  ['host=orders.cluster-ro-c9ak.us-gov-west-1.rds.amazonaws.com.', 'databaseCluster', 'us-gov-west-1'],
  ['orders-ro.x1y2.ng.0001.apse2.cache.amazonaws.com', 'cacheGroup', 'ap-southeast-2'],
  ['orders.x1y2.clustercfg.euc1.cache.amazonaws.com', 'cacheGroup', 'eu-central-1'],
  ['clustercfg.orders.x1y2.use1.cache.amazonaws.com', 'cacheGroup', 'us-east-1'],
  ['orders.x1y2.cfg.usw2.cache.amazonaws.com:11211', 'cache', 'us-west-2'],
  ['https://eu-west-1.queue.amazonaws.com/111122223333/orders', 'queue', 'eu-west-1'],
  ['not authorized on arn:aws:sqs:eu-north-1:111122223333:orders because', 'queue', 'eu-north-1'],
] as const)('%s is the address of a %s', (text, kind, region) => {
  expect(findAwsAddresses(text)).toMatchObject([{ ref: { kind: awsKinds[kind], name: 'orders' }, region }]);
});

test.each([
  'orders.cluster-custom-c9ak.eu-west-1.rds.amazonaws.com',
  'orders.endpoint.proxy-c9ak.eu-west-1.rds.amazonaws.com',
  'orders-x1y2.serverless.euw1.cache.amazonaws.com',
])('%s does not name its resource', (text) => {
  expect(findAwsAddresses(text)).toEqual([{ text, region: 'eu-west-1' }]);
});

test('the endpoints of AWS APIs are not addresses of resources', () => {
  expect(findAwsAddresses('https://rds.eu-west-1.amazonaws.com https://b.s3.eu-west-1.amazonaws.com')).toEqual([]);
});

test('a node in a Local Zone has an instance, and one on Fargate has none', () => {
  expect(parseProviderId('aws:///us-west-2-lax-1a/i-0abc')).toMatchObject({
    region: 'us-west-2',
    ref: { name: 'i-0abc' },
  });
  expect(parseProviderId('aws:///us-west-2a/0f3c/fargate-ip-10-0-1-7')).toBeUndefined();
});
