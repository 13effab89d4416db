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
    const details = await loadApprovalDetails(server.ports, request);
    expect(details.comments?.latest[1]?.text).toHaveLength(500);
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
