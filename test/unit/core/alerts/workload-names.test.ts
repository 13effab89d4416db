import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  inferCronJobName,
  inferDeploymentName,
  inferWorkloadName,
  stripPodSuffix,
} from '../../../../src/core/alerts/workload-names.ts';

const long = 'a-very-long-deployment-name-that-fills-nearly-all-of-the-room';

test.each<[string, string, string | undefined]>([
  ['Deployment', 'cart-7d9c6b5f4-x2x8k', 'cart'],
  ['Deployment whose name ends in a number', 'api-v2-5d59d67564-zrl8x', 'api-v2'],
  ['Deployment whose name ends like a suffix', 'proxy-https-7d9c6b5f4-x2x8k', 'proxy-https'],
  ['Deployment of a controller that hashes in hexadecimal', 'cart-1a2b3c4d5e-abc12', 'cart'],
  [
    'Deployment named like a pod: only one suffix is removed',
    'cart-7d9c6b5f4-x2x8k-7d9c6b5f4-x2x8k',
    'cart-7d9c6b5f4-x2x8k',
  ],
  ['old Deployment with a decimal hash', 'cart-1234567890-x2x8k', 'cart'],
  ['StatefulSet', 'postgres-0', 'postgres'],
  ['StatefulSet, two digits', 'kafka-broker-12', 'kafka-broker'],
  ['DaemonSet', 'fluentd-x2x8k', 'fluentd'],
  ['DaemonSet whose name ends like a suffix', 'proxy-https-x2x8k', 'proxy-https'],
  ['CronJob', 'backup-28391040-x2x8k', 'backup'],
  ['Job', 'migrate-x2x8k', 'migrate'],
  ['bare pod', 'debug', 'debug'],
  ['bare pod with a word of five letters', 'cart-redis', 'cart-redis'],
  ['bare pod with a word that looks like hexadecimal', 'shop-facadebead-notes', 'shop-facadebead-notes'],
  ['a hash without a prefix', '7d9c6b5f4-x2x8k', '7d9c6b5f4'],
  ['truncated name', `${long.slice(0, 58)}x2x8k`, undefined],
])('%s: %s', (_, pod, workload) => {
  expect(inferWorkloadName(pod)).toBe(workload);
});

test('removes the node name from a static pod', () => {
  expect(inferWorkloadName('kube-apiserver-ip-10-0-3-17', 'ip-10-0-3-17')).toBe('kube-apiserver');
  expect(inferWorkloadName('cart-7d9c6b5f4-x2x8k', 'ip-10-0-3-17')).toBe('cart');
});

test('infers the owner of a ReplicaSet or Job', () => {
  expect(inferDeploymentName('cart-7d9c6b5f4')).toBe('cart');
  expect(inferDeploymentName('cart')).toBe('cart');
  expect(inferCronJobName('backup-28391040')).toBe('backup');
  expect(inferCronJobName('migrate-v2')).toBe('migrate-v2');
});

test('stripPodSuffix removes only unambiguous suffixes', () => {
  expect(stripPodSuffix('api-2')).toBe('api-2');
  expect(stripPodSuffix('proxy-https')).toBe('proxy-https');
  expect(stripPodSuffix('cart-7d9c6b5f4-x2x8k')).toBe('cart');
});

test('recovers any Deployment name from its pod names', async () => {
  const letters = [...'bcdfghjklmnpqrstvwxz2456789'];
  const suffix = fc.array(fc.constantFrom(...letters), { minLength: 5, maxLength: 5 }).map((chars) => chars.join(''));
  // Kubernetes encodes a decimal 32-bit number by taking each digit's character code modulo 27.
  const hash = fc
    .integer({ min: 100_000, max: 4_294_967_295 })
    .map((sum) => [...String(sum)].map((digit) => letters[digit.charCodeAt(0) % 27]).join(''));
  const name = fc.stringMatching(/^[a-z0-9]([-a-z0-9]{0,30}[a-z0-9])?$/);
  await fc.assert(
    fc.property(name, hash, suffix, (deployment, template, random) => {
      expect(inferWorkloadName(`${deployment}-${template}-${random}`)).toBe(deployment);
    }),
  );
});
