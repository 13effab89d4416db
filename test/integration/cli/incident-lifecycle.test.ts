import { expect, test } from 'vitest';
import { mendgate } from '../../support/process/run-cli.ts';
import { cart, startLifecycleServer } from '../../support/server/lifecycle.ts';
import { startWithStopgap } from '../../support/server/temporary-changes.ts';
import { tokenFor } from '../../support/server/test-server.ts';

test('lists incidents that opened at the same time under different IDs', async () => {
  const server = await startLifecycleServer();
  for (let team = 0; team < 40; team++) await server.fire({ ...cart, namespace: `team-${team}` });
  const options = ['--server', server.address, '--token', tokenFor('ada')];
  const { stdout } = await mendgate(...options, 'incidents', 'list');
  expect(new Set(stdout.match(/^\d\w+/gm)).size).toBe(40);
});

test('lists, postpones, assigns and undoes a temporary change', { tags: ['slow'] }, async () => {
  const { server, change } = await startWithStopgap();
  const run = (...args: string[]) =>
    mendgate('--server', server.address, '--token', tokenFor('ada'), 'incidents', 'temporary', ...args);
  const id = change.id.slice(0, 8);
  expect((await run()).stdout).toMatch(
    /^\w{8} {2}Deployment shop\/cart in demo\n {2}spec\.replicas changed from 2 to 6\n {2}It is a stopgap.*Owner: ada/s,
  );
  expect((await run('postpone', id, '2026-03-15T13:00:00+01:00')).stdout).toMatch(/Next reminder: 2026-03-1[56]/);
  expect((await run('postpone', id, 'tomorrow')).stderr).toContain('"tomorrow" is not a time');
  expect((await run('assign', id, 'bob')).stdout).toContain('Owner: bob');
  expect((await run('accept', 'zzzz')).stderr).toContain('no open temporary change has the ID "zzzz"');
  expect((await run('undo', id)).stdout).toContain('Planned');
});

test('manages an incident and silences its alert', async () => {
  const server = await startLifecycleServer();
  const run = async (...args: string[]) => {
    const { stdout, stderr } = await mendgate(
      '--server',
      server.address,
      '--token',
      tokenFor('ada'),
      '--format',
      'json',
      ...args,
    );
    expect(stderr).toBe('');
    return JSON.parse(stdout);
  };
  await server.fire(cart);
  const { id } = await server.reach('waiting');
  await run('incidents', 'assign', id.slice(0, 12), 'bob');
  await run('incidents', 'triage', id, '--false-positive', '--likely-cause', 'A load test');
  const { items } = await run('incidents', 'list', '--assignee', 'bob', '--search', 'cart');
  expect(items).toMatchObject([{ closedAs: 'false_positive', triage: { likelyCause: 'A load test' } }]);

  await run('alerts', 'silences', 'add', 'alertname="KubePod*"', '--duration', '2h', '--comment', 'Load test');
  await server.fire(cart);
  expect((await run('alerts', 'silences', 'suppressed')).items).toMatchObject([{ kind: 'silence' }]);
  const weekly = ['--weekly', 'sat, Sun 22:00-04:00', '--except', 'severity=critical', '--comment', 'Patching'];
  expect(await run('alerts', 'silences', 'add', 'cluster=staging', ...weekly)).toMatchObject({
    weekly: { days: [6, 0], from: '22:00', to: '04:00' },
    except: [{ severity: 'critical' }],
  });
});
