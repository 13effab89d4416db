// Usage: UPGRADE_FROM=COMMIT npx vitest run test/e2e/ministack/upgrade.test.ts

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CloudFormationClient, paginateListStackResources } from '@aws-sdk/client-cloudformation';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { assetPaths } from '../../../lib/paths.ts';
import type { AuditLogPage } from '../../../src/contracts/api/incidents.ts';
import { verifyChain } from '../../../src/core/platform/store/audit-chain.ts';
import { readAudit } from '../../../tools/k8s/kube.ts';
import { deploy } from '../../../tools/stack/deploy.ts';
import { region } from '../../../tools/stack/up.ts';
import { faults } from '../../support/cluster/faults.ts';
import { buildAlertPayload, deployWithFault, filterPersistedWrites } from '../../support/cluster/helpers.ts';
import { createDeploymentClient } from './deployed/client.ts';
import { startDeployment, writeTestConfig } from './deployed/deploy.ts';

const { root } = assetPaths;

const findLatestRelease = (): string | undefined =>
  spawnSync('git', ['describe', '--tags', '--abbrev=0', '--match=v*', 'HEAD^'], {
    cwd: root,
    encoding: 'utf8',
  }).stdout?.trim();

/** Writes a commit's files to a temporary folder, with its dependencies. */
function checkOut(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-earlier-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  execFileSync('git', ['archive', '--output', join(folder, 'source.tar'), commit], { cwd: root });
  execFileSync('tar', ['-xf', 'source.tar'], { cwd: folder });
  const [earlier, current] = [folder, root].map((path) => readFileSync(join(path, 'package-lock.json'), 'utf8'));
  if (earlier === current) symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  else execFileSync('npm', ['ci'], { cwd: folder });
  return folder;
}

/** Lists the physical IDs of the stack's tables, buckets and keys. */
async function listStatefulResources(endpoint: string): Promise<(string | undefined)[]> {
  const client = new CloudFormationClient({
    endpoint,
    region,
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  });
  const ids = [];
  for await (const page of paginateListStackResources({ client }, { StackName: 'mendgate' }))
    for (const { ResourceType = '', PhysicalResourceId } of page.StackResourceSummaries ?? [])
      if (/::(?:Table|GlobalTable|Bucket|Key)$/.test(ResourceType)) ids.push(PhysicalResourceId);
  expect(ids.length).toBeGreaterThanOrEqual(3);
  return ids;
}

test('a request from before an upgrade is approved by its link and runs once', { timeout: 1_800_000 }, async (t) => {
  const commit = process.env.UPGRADE_FROM || findLatestRelease();
  if (!commit) {
    console.log('The upgrade is not tested, because this clone has no earlier release. Set UPGRADE_FROM to a commit.');
    return t.skip();
  }
  const { deployed, log, close } = await startDeployment({}, {}, checkOut(commit));
  let tail = '';
  onTestFinished(async () => {
    tail = log();
    await close();
  });
  onTestFailed(() => console.error(tail));
  const deployment = createDeploymentClient(deployed);
  const namespace = 'shop';
  const listWrites = () => filterPersistedWrites(readAudit(deployed.controlPlane.dir), namespace);
  const sendAlert = await deployment.createWebhook('upgrade');
  const token = await deployment.createUser('ada', 'owner', 'approver');
  await deployWithFault(deployment.admin, namespace, faults.oom, 'cart');
  await sendAlert(buildAlertPayload(namespace, 'cart'));
  const { name, planHash, incident } = await deployment.waitForApprovalRequest(namespace, token);
  const { link } = await deployment.waitForApprovalEmail('ada', incident);

  // The saved document has every field of its release, including those that have been retired since.
  await deployment.updateSettings('diagnosis', { logLines: 321 }, token);
  const stateful = await listStatefulResources(deployed.endpoint);

  const defaultConfig = writeTestConfig();
  onTestFinished(() => rmSync(defaultConfig, { recursive: true, force: true }));
  // Earlier releases recorded their options in this output, and users connect to nothing by it.
  const outputs = Object.entries(deployed.outputs).filter(([name]) => name !== 'ConfiguredParts');
  expect(await deploy(deployed.emulator, { ...deployed.context, defaultConfig })).toMatchObject(
    Object.fromEntries(outputs),
  );

  expect(await listStatefulResources(deployed.endpoint)).toEqual(expect.arrayContaining(stateful));
  expect(await deployment.get('/api/v1/settings/diagnosis', token)).toMatchObject({ document: { logLines: 321 } });
  expect(listWrites()).toEqual([]);
  const body = { verdict: 'approved', planHash, link: link.text };
  expect(await deployment.request('POST', `/api/v1/approvals/${name}/decision`, { token, body })).toMatchObject({
    status: 200,
  });
  expect(await deployment.waitForIncidentEnd(namespace, token, 300_000)).toMatchObject({ status: 'recovered' });
  expect(listWrites()).toHaveLength(1);
  const { items } = await deployment.get<AuditLogPage>(`/api/v1/incidents/${incident}/log`, token);
  expect(verifyChain(items)).toMatchObject({ ok: true });
});
