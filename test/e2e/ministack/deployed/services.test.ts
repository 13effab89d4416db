import { expect, inject, onTestFinished, test } from 'vitest';
import type { IncidentDetails } from '../../../../src/contracts/api/incidents.ts';
import { getManifestPath, type ManifestList, type ProbeRunDetails } from '../../../../src/contracts/api/services.ts';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import { serve, serveSlowly } from '../../../support/probes.ts';
import { createDeploymentClient } from './client.ts';

const { request, get, createUser } = createDeploymentClient(inject('deployed'));
const wait = { timeoutMs: 150_000 };

test('a scheduled probe opens an incident on the deployed stack, and recovery closes it', async () => {
  let status = 503;
  const url = await serve((_, response) => response.writeHead(status).end());
  const token = await createUser('services-owner', 'owner');
  const services = [
    { name: 'web', url, dependsOn: ['db'] },
    { name: 'db', url },
    { name: 'page', probes: [{ type: 'browser', url }] },
  ];
  const body = { source: JSON.stringify({ name: 'shop', services }), intervalMinutes: 1 };
  expect((await request('POST', getManifestPath(), { token, body })).status).toBe(200);
  onTestFinished(async () => void (await request('DELETE', getManifestPath('shop'), { token })));
  // The second failure, which opens the incident, comes from EventBridge Scheduler.
  expect((await request('POST', getManifestPath('shop', 'runs'), { token })).status).toBe(202);
  const findAlerting = async () =>
    (await get<ManifestList>(getManifestPath(), token)).items.find(({ incidents }) => incidents.length > 0);
  const { incidents, latest } = await pollUntil('the incident', findAlerting, wait);
  expect(incidents).toMatchObject([{ service: 'db' }]);

  const { report } = await get<ProbeRunDetails>(getManifestPath('shop', 'runs', latest?.id ?? ''), token);
  expect(report?.summary).toMatchObject({ failed: 2, unknown: 1, issues: 1 });
  expect(report?.services[2]?.probes[0]?.hint).toContain('/probe-browser');

  const findIncident = (expected: string) => async () => {
    const { incident } = await get<IncidentDetails>(`/api/v1/incidents/${incidents[0]?.incident}`, token);
    return incident.status === expected ? incident : undefined;
  };
  const { diagnosis } = await pollUntil('the diagnosis', findIncident('escalated'), wait);
  expect(diagnosis?.findings).toMatchObject([{ object: { name: 'db' }, affected: [{ name: 'web' }] }]);

  status = 200;
  await request('POST', getManifestPath('shop', 'runs'), { token });
  expect((await pollUntil('the recovery', findIncident('closed'), wait)).closedAs).toBe('resolved');
}, 400_000);

test('a service with two workers that each take three seconds never has two requests of two functions at once', async () => {
  const { url, load } = await serveSlowly();
  const token = await createUser('slow-service-owner', 'owner');
  const names = ['first', 'second'];
  for (const name of names) {
    const body = { source: JSON.stringify({ name, services: [{ name: `${name}-web`, url }] }) };
    expect((await request('POST', getManifestPath(), { token, body })).status).toBe(200);
    onTestFinished(async () => void (await request('DELETE', getManifestPath(name), { token })));
  }
  await Promise.all(names.map((name) => request('POST', getManifestPath(name, 'runs'), { token })));
  await pollUntil('both answers', async () => load.received >= names.length && load.open === 0, wait);
  expect(load.most).toBe(1);
}, 400_000);
