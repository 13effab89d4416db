import { expect, test } from 'vitest';
import { isDecidableInBulk } from '../../../../src/contracts/api/approvals.ts';
import { loadApprovalDetails } from '../../../../src/core/incidents/approval-details.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';

test.each([{ verdict: 'approved', seenComments: 2 }, { verdict: 'rejected' }])(
  'an approval that has missed a comment is refused, and %j is accepted',
  async (accepted) => {
    const server = await startTestServer();
    const request = await server.openApprovalRequest();
    for (const text of ['Looking into it', `Do not approve. DB_PASSWORD=hunter-of-old ${'and so on '.repeat(300)}`])
      await server.send('POST', `/api/v1/incidents/${request.incident}/commands`, {
        as: 'bob',
        body: { command: 'comment', text },
      });
    const details = await loadApprovalDetails(server.ports, { ...request, kind: 'plan_approval' });
    expect(details.comments?.latest[1]?.text.match(/and so on/g)).toHaveLength(300);
    expect(JSON.stringify(details)).not.toContain('hunter-of-old');
    expect(isDecidableInBulk(details)).toBe(false);

    const decide = (body: object) =>
      server.send('POST', `/api/v1/approvals/${details.name}/decision`, {
        as: 'ada',
        body: { planHash: request.planHash, ...body },
      });
    for (const seenComments of [undefined, 1, 3])
      expectProblem(await decide({ verdict: 'approved', seenComments }), 412, 'PreconditionFailed');
    expect((await decide(accepted)).body).toMatchObject({ status: accepted.verdict });
  },
);

test('an approval that has missed a question or its answer is refused', async () => {
  const server = await startTestServer();
  const request = await server.openApprovalRequest();
  const { planHash, code } = request;
  const approve = (seenComments: number) =>
    server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash, seenComments } });
  for (const [seen, reason] of ['Is the backup done?', 'Who is on call?'].entries()) {
    await server.decide(request, { as: 'bob', body: { verdict: 'need_more_info', planHash, reason } });
    expect(expectProblem(await approve(seen), 412, 'PreconditionFailed').reason).toBe('new_comment');
  }
  await server.send('POST', `/api/v1/approvals/${code}/answer`, { as: 'owner', body: { message: 'Nobody is.' } });
  expectProblem(await approve(2), 412, 'PreconditionFailed');

  expect((await server.send('GET', `/api/v1/approvals/${code}`, { as: 'ada' })).body.votes).toHaveLength(2);
  expect((await approve(3)).body).toMatchObject({ status: 'approved' });
});

test('a secret in a question, an answer or a vote reaches neither the request nor the audit log', async () => {
  const server = await startTestServer();
  const { id, incident, code, planHash } = await server.openApprovalRequest();
  const reason = 'It has DB_PASSWORD=hunter-of-old';
  const approvalRequests = [{ approvalRequest: id, planHash }];
  const posts = {
    [`approvals/${code}/decision`]: { verdict: 'need_more_info', planHash, reason },
    [`approvals/${code}/answer`]: { message: reason },
    [`incidents/${incident}/decisions`]: { verdict: 'rejected', approvalRequests, reason },
  };
  for (const [path, body] of Object.entries(posts))
    expect((await server.send('POST', `/api/v1/${path}`, { as: 'ada', body })).status).toBe(200);

  for (const path of [`approvals/${incident}.${id}`, `incidents/${incident}/log`]) {
    const text = (await server.send('GET', `/api/v1/${path}`, { as: 'owner' })).bytes.toString();
    expect(text).toContain('It has DB_PASSWORD=');
    expect(text).not.toContain('hunter-of-old');
  }
});
