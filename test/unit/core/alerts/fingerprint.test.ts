import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import { computeFingerprint, deriveDeliveryId, getCorrelationKey } from '../../../../src/core/alerts/fingerprint.ts';
import { parseDelivery } from '../../../../src/core/alerts/parse-delivery.ts';
import { buildAlert, encodeJson, parse, readPayload } from '../../../support/builders/alert-payloads.ts';

const labels = fc
  .dictionary(fc.stringMatching(/^[a-z_]{1,12}$/), fc.string({ minLength: 1, unit: 'grapheme', maxLength: 20 }), {
    minKeys: 1,
    maxKeys: 12,
  })
  .map((generated) => ({ alertname: 'Generated', ...generated }));

describe('computeFingerprint', () => {
  test('ignores label order, times, text and status', async () => {
    await fc.assert(
      fc.property(labels, fc.string(), fc.integer({ min: 0, max: 1e12 }), (generated, text, millis) => {
        const startsAt = new Date(millis).toISOString();
        const reordered = Object.fromEntries(Object.entries(generated).reverse());
        const first = computeFingerprint('t', 'h', buildAlert(generated));
        const other = buildAlert(reordered, {
          status: 'resolved',
          startsAt,
          endsAt: startsAt,
          annotations: { summary: text },
        });
        expect(computeFingerprint('t', 'h', other)).toBe(first);
        expect(first).toMatch(/^[0-9a-f]{64}$/);
      }),
    );
  });

  test('differs by label value, source ID, source, webhook and tenant', () => {
    const base = buildAlert({ alertname: 'A', pod: 'x' });
    const fingerprints = [
      computeFingerprint('t', 'h', base),
      computeFingerprint('t', 'h', buildAlert({ alertname: 'A', pod: 'y' })),
      computeFingerprint('t', 'h', buildAlert({ alertname: 'A', pod: 'x' }, { fingerprint: 'c0ffee' })),
      computeFingerprint('t', 'h', { ...base, source: 'cloudwatch' }),
      computeFingerprint('t', 'h2', base),
      computeFingerprint('t2', 'h', base),
      computeFingerprint('th', '', base),
    ];
    expect(new Set(fingerprints).size).toBe(fingerprints.length);
  });

  test('accepts lone surrogates', () => {
    const alert: Alert = { ...buildAlert({ alertname: 'A' }), senderId: 'half a pair \ud800' };
    expect(computeFingerprint('t\udc00', 'h', alert)).toMatch(/^[0-9a-f]{64}$/);
  });
});

describe('deriveDeliveryId', () => {
  test('is equal only for the same body and webhook', () => {
    const bytes = readPayload('alertmanager', 'storm');
    expect(deriveDeliveryId('h', bytes)).toBe(deriveDeliveryId('h', bytes.slice()));
    expect(deriveDeliveryId('h2', bytes)).not.toBe(deriveDeliveryId('h', bytes));
    expect(deriveDeliveryId('h', bytes.slice(1))).not.toBe(deriveDeliveryId('h', bytes));
    expect(deriveDeliveryId('ab', new Uint8Array([99]))).not.toBe(deriveDeliveryId('a', new Uint8Array([98, 99])));
  });
});

describe('getCorrelationKey', () => {
  const base = buildAlert({ alertname: 'KubePodCrashLooping', namespace: 'shop', pod: 'cart-7d9c6b5f4-x2x8k' });

  test.each<[string, Record<string, string>]>([
    ['another pod', { alertname: 'KubePodCrashLooping', namespace: 'shop', pod: 'cart-7d9c6b5f4-zrl8x' }],
    ['a pod of the next rollout', { alertname: 'KubePodNotReady', namespace: 'shop', pod: 'cart-5d59d67564-q4w2z' }],
    [
      'the deployment',
      { alertname: 'KubeDeploymentReplicasMismatch', kubernetes_namespace: 'shop', deployment: 'cart' },
    ],
    [
      'the replica set',
      { alertname: 'Any', exported_namespace: 'shop', namespace: 'monitoring', replicaset: 'cart-7d9c6b5f4' },
    ],
    ['the service', { alertname: 'HighErrorRate', namespace: 'shop', service: 'cart' }],
    ['the scrape job', { alertname: 'TargetDown', namespace: 'shop', job: 'shop/cart' }],
  ])('is the same for %s', (_, other) => {
    expect(getCorrelationKey('prod', buildAlert(other))).toBe(getCorrelationKey('prod', base));
  });

  test.each<[string, string, Record<string, string>]>([
    ['another namespace', 'prod', { alertname: 'KubePodCrashLooping', namespace: 'pay', pod: 'cart-7d9c6b5f4-x2x8k' }],
    ['no namespace', 'prod', { alertname: 'KubePodCrashLooping', pod: 'cart-7d9c6b5f4-x2x8k' }],
    ['another workload', 'prod', { alertname: 'KubePodCrashLooping', namespace: 'shop', pod: 'web-7d9c6b5f4-x2x8k' }],
    ['another cluster', 'test', { alertname: 'KubePodCrashLooping', namespace: 'shop', pod: 'cart-7d9c6b5f4-x2x8k' }],
  ])('differs for %s', (_, cluster, other) => {
    expect(getCorrelationKey(cluster, buildAlert(other))).not.toBe(getCorrelationKey('prod', base));
  });

  test.each([
    [
      ['a/b', 'c', 'd'],
      ['a', 'b/c', 'd'],
    ],
    [
      ['a', 'b/c', 'd'],
      ['a', 'b', 'c/d'],
    ],
    [
      ['a', 'b%2Fc', 'd'],
      ['a', 'b/c', 'd'],
    ],
    [
      ['a', 'b', 'c%25'],
      ['a', 'b', 'c%'],
    ],
  ])('distinguishes %j from %j', (first, other) => {
    const getKey = ([cluster = '', namespace = '', workload = '']: string[]) =>
      getCorrelationKey(cluster, { ...base, resource: { kind: 'Workload', namespace, name: workload }, namespace });
    expect(getKey(first)).not.toBe(getKey(other));
  });

  test('always has three segments that decode to the inputs', async () => {
    const part = fc.string({ unit: fc.constantFrom('a', '/', '%', '2', 'F'), minLength: 1, maxLength: 6 });
    await fc.assert(
      fc.property(part, part, part, (cluster, namespace, workload) => {
        const parts = getCorrelationKey(cluster, {
          ...base,
          resource: { kind: 'Workload', namespace, name: workload },
          namespace,
        }).split('/');
        expect(parts.map(decodeURIComponent)).toEqual([cluster, namespace, workload]);
      }),
    );
  });
});

describe('fallback delivery IDs', () => {
  const deliveryIdAt = (receivedAt: string) => {
    const bytes = encodeJson({ alerts: [{ status: 'firing', labels: { alertname: 'A' } }] });
    return parseDelivery({ source: 'alertmanager', bytes, contentType: 'application/json', receivedAt }).deliveryId;
  };
  test('match for a retry within minutes but not for a repeat hours later', () => {
    expect(deliveryIdAt('2026-11-20T03:31:00.000Z')).toBe(deliveryIdAt('2026-11-20T03:31:40.000Z'));
    expect(deliveryIdAt('2026-11-20T03:31:00.000Z')).not.toBe(deliveryIdAt('2026-11-20T07:31:00.000Z'));
  });
  test('are not used if the source provides an ID', () => {
    expect(parse('cloudwatch', readPayload('cloudwatch', 'alarm')).deliveryId).toBe(
      '7ab3b2a5-58bb-47fc-89e9-d67c7f7ba2c2',
    );
  });
});
