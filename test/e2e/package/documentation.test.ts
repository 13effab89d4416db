import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startControlPlane, stopControlPlane } from '../../../tools/k8s/kube.ts';
import { createTempDir, repoPath } from '../../support/process/run-cli.ts';
import { followPage } from './follow-page.ts';
import { createUser } from './installation.ts';

test('the quick start leads from the alert to a verified fix', { tags: ['smoke'] }, async () => {
  const outputs = await followPage('docs/quick-start.md', createUser());
  expect(outputs.get('incidents watch')).toMatch(/incident_closed: recovered/);
  expect(outputs.get('audit verify')).toContain('OK');
});

test("the README's command starts the demo, which asks for an approval", async () => {
  await followPage('README.md', createUser());
});

test('the installed package diagnoses a cluster and a snapshot', async () => {
  const plane = await startControlPlane({ nodes: 1 });
  onTestFinished(async () => void (await stopControlPlane(plane)));
  const archive = join(createTempDir(), 'dump.tar.gz');
  execFileSync('tar', ['-czf', archive, '-C', repoPath('test/fixtures/snapshots'), 'cluster-info-dump']);
  const user = createUser({ KUBECONFIG: plane.kubeconfigs.mendgate });
  const live = await user.run('diagnose', '--context', 'reader');
  expect(live.output).toMatch(/no problems found/i);
  const offline = await user.run('diagnose', '--snapshot', archive);
  expect(offline).toMatchObject({ code: 1, output: expect.stringContaining('OOMKilled') });
});
