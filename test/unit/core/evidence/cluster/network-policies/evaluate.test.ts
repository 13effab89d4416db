import { describe, expect, test } from 'vitest';
import type { KubeObject, Pod } from '../../../../../../src/contracts/kubernetes/core.ts';
import { parseNetworkPolicies } from '../../../../../../src/core/evidence/cluster/network-policies/blocked-connections.ts';
import {
  findBlockingPolicies,
  isInIpBlock,
} from '../../../../../../src/core/evidence/cluster/network-policies/evaluate.ts';
import { parsePods } from '../../../../../../src/core/evidence/state/parse.ts';
import { object } from '../../../../../support/builders/network.ts';
import { pod } from '../../../../../support/builders/objects.ts';

type Loose = Record<string, unknown>;
const buildPod = (name: string, namespace = 'shop', overrides: Loose = {}): Pod => {
  const base = pod(`${name}-1`, { namespace, labels: { app: name, tier: 'x' } });
  const parsed = parsePods([{ ...base, spec: { ...(base.spec as Loose), ...overrides } }]).valid[0];
  if (parsed === undefined) throw new Error('invalid pod fixture');
  return parsed;
};
const traffic = { from: buildPod('web'), to: buildPod('cart'), port: { number: 8080, name: 'http', protocol: 'TCP' } };
const policy = (spec: Loose, namespace = 'shop'): KubeObject => object('NetworkPolicy', 'p', { spec }, namespace);
const labels: Record<string, Record<string, string>> = { shop: { team: 'a' }, other: {} };
const evaluate = (policies: KubeObject[], connection = traffic, hasLabels = true) =>
  findBlockingPolicies(connection, parseNetworkPolicies(policies).valid, (name) =>
    hasLabels ? labels[name] : undefined,
  )?.direction ?? 'open';

const allPods = { podSelector: {} };
const cart = { podSelector: { matchLabels: { app: 'cart' } } };
const web = { podSelector: { matchLabels: { app: 'web' } } };
const allowFrom = (...peers: Loose[]) => ({ ...cart, ingress: [{ from: peers }] });
const allowPorts = (...ports: Loose[]) => ({ ...cart, ingress: [{ ports }] });

describe('NetworkPolicy evaluation', () => {
  test.each<[string, KubeObject[], string]>([
    ['none', [], 'open'],
    ['deny all', [policy(allPods)], 'ingress'],
    ['deny all plus an allow policy', [policy(allPods), policy(allowFrom(web))], 'open'],
    ['policy in another namespace', [policy(allPods, 'other')], 'open'],
    ['policy for another pod', [policy(web)], 'open'],
    ['egress-only policy on the destination', [policy({ ...cart, policyTypes: ['Egress'] })], 'open'],
    ['egress policy on the client', [policy({ ...web, policyTypes: ['Egress'] })], 'egress'],
    ['egress type implied by egress rules', [policy({ ...web, ingress: [{}], egress: [{ to: [web] }] })], 'egress'],
    ['an empty rule allows all traffic', [policy({ ...cart, ingress: [{}] })], 'open'],
    ['another peer', [policy(allowFrom({ podSelector: { matchLabels: { app: 'api' } } }))], 'ingress'],
    [
      'an expression',
      [
        policy(
          allowFrom({ podSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['web', 'api'] }] } }),
        ),
      ],
      'open',
    ],
    ['matching namespace selector', [policy(allowFrom({ namespaceSelector: { matchLabels: { team: 'a' } } }))], 'open'],
    [
      'non-matching namespace selector',
      [policy(allowFrom({ namespaceSelector: { matchLabels: { team: 'b' } } }))],
      'ingress',
    ],
    [
      'automatic namespace name label',
      [policy(allowFrom({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'shop' } } }))],
      'open',
    ],
    [
      'both selectors must match',
      [policy(allowFrom({ namespaceSelector: {}, podSelector: { matchLabels: { app: 'api' } } }))],
      'ingress',
    ],
    ['a port by number', [policy(allowPorts({ port: 8080 }))], 'open'],
    ['a port by name', [policy(allowPorts({ port: 'http' }))], 'open'],
    ['a range', [policy(allowPorts({ port: 8000, endPort: 8100 }))], 'open'],
    ['another port', [policy(allowPorts({ port: 80 }))], 'ingress'],
    ['another protocol', [policy(allowPorts({ port: 8080, protocol: 'UDP' }))], 'ingress'],
    ['any port of the protocol', [policy(allowPorts({ protocol: 'TCP' }))], 'open'],
    ['matching ipBlock', [policy(allowFrom({ ipBlock: { cidr: '10.1.0.0/16' } }))], 'open'],
    [
      'ipBlock that excludes the client',
      [policy(allowFrom({ ipBlock: { cidr: '10.1.0.0/16', except: ['10.1.0.7/32'] } }))],
      'ingress',
    ],
  ])('%s', (_, policies, expected) => {
    expect(evaluate(policies)).toBe(expected);
  });

  test('allows traffic when the result cannot be determined', () => {
    const unknown = [policy(allowFrom({ namespaceSelector: { matchLabels: { team: 'b' } } }))];
    expect(evaluate(unknown, traffic, false)).toBe('open');
    const byName = [
      policy(allowFrom({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'other' } } })),
    ];
    expect(evaluate(byName, traffic, false)).toBe('ingress');
    expect(evaluate([policy(allPods)], { ...traffic, from: buildPod('web', 'shop', { hostNetwork: true }) })).toBe(
      'open',
    );
  });

  test.each([
    ['10.1.2.3', '10.1.2.0/24', true],
    ['10.1.3.3', '10.1.2.0/24', false],
    ['10.1.3.3', '0.0.0.0/0', true],
    ['200.1.3.3', '128.0.0.0/1', true],
    ['fd00::1', 'fd00::/8', true],
    ['10.1.2.3', 'nonsense', false],
  ])('%s in %s: %s', (ip, cidr, expected) => {
    expect(isInIpBlock(ip, { cidr })).toBe(expected);
  });
});
