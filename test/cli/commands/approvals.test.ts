import { expect, test } from 'vitest';
import { startTestServer } from '../../server/support/http.ts';
import { findEndedIncident, findPendingApproval, tokenFor } from '../../server/support/test-server.ts';
import { mendgate } from '../run-cli.ts';

test('incidents show prints a working command for selecting an alternative', async () => {
  const server = await startTestServer({ scenario: 'demo-image' });
  const { incident } = await server.openApprovalRequest();
  const run = (...args: string[]) => mendgate('--server', server.address, '--token', tokenFor('ada'), ...args);
  const { stdout } = await run('incidents', 'show', incident);
  expect(stdout).toMatch(/Options {2}Roll checkout back to revision 1/);
  const [, command = ''] = /mendgate .*(approvals alternative .+)/.exec(stdout) ?? [];
  expect(await run(...command.split(' '))).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Planning alternative'),
  });
  server.advance(1);
  const next = await server.until('the alternative plan', () => findPendingApproval(server));
  server.advance(1);
  const approved = await run('approve', next.code);
  expect(approved.stdout).toMatch(/Roll checkout back to revision 1[\s\S]*Approved/);
  expect(await server.until('the incident to end', () => findEndedIncident(server))).toMatchObject({
    status: 'recovered',
  });
});
