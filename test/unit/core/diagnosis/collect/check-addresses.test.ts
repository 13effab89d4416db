import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createAddressProber, createTargetError, networkProber } from '../../../../../src/adapters/probes/network.ts';
import { ClusterStateRecord } from '../../../../../src/contracts/diagnosis/cluster-state.ts';
import type { CertificateObservation } from '../../../../../src/contracts/probes/observations.ts';
import { collectForAlerts } from '../../../../../src/core/diagnosis/on-demand.ts';
import { findAddressCheck } from '../../../../../src/core/evidence/graph/address-checks.ts';
import { createClusterState } from '../../../../../src/core/evidence/state/cluster-state.ts';
import { loadConfig } from '../../../../../src/runtime/local/offline-diagnosis.ts';
import { buildAlert } from '../../../../support/builders/alert-payloads.ts';
import { createSelfSignedCertificate } from '../../../../support/fakes/tls-certificate.ts';
import { openReads } from '../../../../support/llm/reads-fixture.ts';
import { at, buildApp, buildObject, listShopProjects, loadShopCluster } from '../../../../support/llm/shop-cluster.ts';

const { diagnosis: defaults } = loadConfig(undefined);
const valid = { subject: 'pay', matchesName: true, expiresAt: '2027-01-01T00:00:00.000Z', problem: undefined };
const expired = { expiresAt: '2026-03-01T07:50:00.000Z' };

/** A certificate, or the code of an error. */
type Answer = Partial<CertificateObservation> | string;

/** Opens a cluster in which shop/store is configured with these addresses. */
async function openCluster(addresses: string[], answer: Answer = {}, pod = {}, log = '') {
  const contacted: string[] = [];
  async function respond({ type, host }: { type: string; host: string }) {
    contacted.push(`${type} ${host}`);
    if (typeof answer === 'string') throw createTargetError(answer, '');
    return { ...valid, ...answer };
  }
  const toEnv = (values: string[]) => ({ env: values.map((value, index) => ({ name: `API_${index}_URL`, value })) });
  const objects = [
    ...buildApp('shop/store', { container: toEnv(addresses), pod }),
    ...buildApp('payroll/bank', { container: toEnv(['https://bank.example.com']) }),
    buildObject('Service', 'shop/vault', { spec: { clusterIP: '10.96.0.9', ports: [{ port: 443 }] } }),
    buildObject('Service', 'shop/mail', { spec: { type: 'ExternalName', externalName: 'mail.example.com' } }),
  ];
  const addressProber = {
    origin: 'the test',
    readCertificate: respond,
    connect: (probe: Parameters<typeof respond>[0]) => respond(probe).then(() => undefined),
    resolve: (probe: Parameters<typeof respond>[0]) => respond(probe).then(() => []),
  };
  return {
    contacted,
    cluster: { ...(await loadShopCluster({ objects, logs: { 'shop/store': log } })), addressProber },
  };
}

async function collect({ cluster }: Awaited<ReturnType<typeof openCluster>>, settings = defaults) {
  const alert = buildAlert({ alertname: 'Errors', namespace: 'shop', deployment: 'store' }, { startsAt: at });
  const record = await collectForAlerts({ cluster, source: 'test', at, scope: { namespace: 'shop' }, settings }, [
    { ...alert, isResolved: false },
  ]);
  return createClusterState(ClusterStateRecord.parse(JSON.parse(JSON.stringify(record))));
}

test.each<[string, Answer, string, string | undefined]>([
  ['pay.example.com', {}, 'works', undefined],
  ['pay.example.com', { ...expired, problem: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }, 'fails', 'tls'],
  ['pay.example.com', { matchesName: false }, 'fails', 'tls'],
  ['pay.example.com', 'ECONNREFUSED', 'fails', 'tcp'],
  ['pay.example.com', { problem: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }, 'inconclusive', 'tls'],
  ['pay.example.com', 'ENOTFOUND', 'inconclusive', 'dns'],
  ['pay.example.com', 'ETIMEDOUT', 'inconclusive', 'tcp'],
  ['vault', expired, 'fails', 'tls'],
  ['vault', { ...expired, matchesName: false }, 'inconclusive', 'tls'],
  ['vault', 'ECONNREFUSED', 'inconclusive', 'tcp'],
])('%s with %j: %s', async (host, answer, result, stage) => {
  const check = findAddressCheck(await collect(await openCluster([`https://${host}`], answer)), { host, port: 443 });
  expect([check?.result, check?.stage]).toEqual([result, stage]);
});

test('names the certificate, and where the check ran', async () => {
  const state = await collect(await openCluster(['https://pay.example.com'], expired));
  expect(findAddressCheck(state, { host: 'pay.example.com' })?.evidence.message).toBe(
    'a check of pay.example.com:443 from the test fails: the certificate "pay" expired at 2026-03-01 07:50 UTC',
  );
});

test('connects where the pod would, and not to its own addresses, plain Services or hosts in logs', async () => {
  const local = ['http://localhost:80', 'http://127.0.0.1:80', 'http://169.254.169.254', 'http://api:80'];
  const opened = await openCluster(
    [...local, 'https://pay.example.com', 'mail:2525', 'https://vault', 'db.example.com'],
    {},
    { hostAliases: [{ ip: '10.200.0.1', hostnames: ['pay.example.com'] }] },
    'ERROR cannot connect to https://evil.example.com:443',
  );
  await collect(opened);
  expect(opened.contacted).toEqual(['tls 10.200.0.1', 'tcp mail.example.com', 'tls 10.96.0.9', 'dns db.example.com']);
});

test('checks a limited number of addresses, starting with those in a log', async () => {
  const opened = await openCluster(['a.example.com:80', 'b.example.com:80'], {}, {}, 'ERROR b.example.com is down');
  await collect(opened, { ...defaults, maxAddressChecks: 1 });
  expect(opened.contacted).toEqual(['tcp b.example.com']);
});

test('a model can check only a configured address in its scope, a limited number of times', async () => {
  const { cluster, contacted } = await openCluster(
    ['https://pay.example.com'],
    expired,
    {},
    'see evil.example.com:443',
  );
  const ownership = { projects: listShopProjects('prod'), cluster: 'prod', project: 'SHOP' };
  const { run, getOverview } = await openReads({
    cluster,
    at,
    ownership,
    incident: { namespace: 'shop', workload: 'store' },
  });
  expect((await getOverview())['available to the check_address tool']).toBe('pay.example.com:443');
  for (const address of ['evil.example.com:443', 'pay.example.com:22', 'bank.example.com:443'])
    expect(await run('check_address', { address })).toBe('Only these can be checked:\npay.example.com:443');
  const results = await Promise.all(
    Array.from({ length: 7 }, () => run('check_address', { address: 'pay.example.com:443' })),
  );
  expect(results[0]).toContain('expired');
  expect(contacted).toEqual(Array(6).fill('tls pay.example.com'));
});

describe('with sockets', () => {
  test.each([
    ['localhost', true],
    ['pay.example.com', false],
  ])('tells whether an untrusted certificate is for %s', async (serverName, matchesName) => {
    const server = createServer(createSelfSignedCertificate()).listen(0, '127.0.0.1');
    onTestFinished(() => server[Symbol.asyncDispose]());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const certificate = await networkProber.readCertificate({ type: 'tls', host: '127.0.0.1', port, serverName }, 30);
    expect(certificate).toMatchObject({ subject: 'localhost', matchesName });
  });

  test.each(['127.0.0.1', 'localhost', '169.254.169.254'])('refuses %s', async (host) => {
    vi.stubEnv('MENDGATE_ADDRESS_CHECKS', undefined);
    const prober = createAddressProber('the test');
    await expect(prober?.connect({ type: 'tcp', host, port: 1 }, 30)).rejects.toMatchObject({ code: 'Forbidden' });
    await expect(prober?.readCertificate({ type: 'tls', host, port: 1 }, 30)).rejects.toMatchObject({
      code: 'Forbidden',
    });
  });
});
