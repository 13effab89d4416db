import { expect, test } from 'vitest';
import { mendgate } from '../../support/process/run-cli.ts';
import { cart, startLifecycleServer } from '../../support/server/lifecycle.ts';
import { tokenFor } from '../../support/server/test-server.ts';

test('lists incidents that opened at the same time under different IDs', async () => {
  const server = await startLifecycleServer();
  for (let team = 0; team < 40; team++) await server.fire({ ...cart, namespace: `team-${team}` });
  const options = ['--server', server.address, '--token', tokenFor('ada')];
  const { stdout } = await mendgate(...options, 'incidents', 'list');
  expect(new Set(stdout.match(/^\d\w+/gm)).size).toBe(40);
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
