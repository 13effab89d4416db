import { expect, test, vi } from 'vitest';
import { formatPlan, formatRequest } from '../../../../src/cli/output/plan.ts';
import { getFormatOptions } from '../../../../src/cli/output/screen.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { toApprovalDetails } from '../../../../src/views/api/approvals.ts';

const plan: Plan = {
  title: 'Restart cache',
  rootCause: 'It hangs',
  evidence: [],
  solution: 'Replace its pods.',
  basis: 'A rule',
  confidence: 0.8,
  pattern: 'test',
  action: { id: 'workload.restart', params: {}, risk: 'low' },
  sources: {},
  target: { kind: 'Deployment', namespace: 'shop', name: 'cache' },
  preconditions: [],
  steps: [],
  verification: { type: 'kubernetes' },
  diff: '',
  blastRadius: { workloads: 1, replicas: 1, services: [] },
};

test('a plan has one rating, and its risk and confidence are details', () => {
  expect(formatPlan({ plan })).toContain('Restart cache [Routine]');
  expect(formatPlan({ plan })).not.toMatch(/risk|confidence/i);
  const verbose = getFormatOptions(true);
  expect(formatPlan({ plan }, verbose)).toMatch(/Risk: low\s+Confidence: 80%/);
  expect(formatPlan({ plan: { ...plan, toConfirm: ['Its data is lost.'] } }, verbose)).toContain('Risk: elevated');
});

/** Builds the details of a request from the few records that the terminal reads. */
const toRequest = (request: object, proposed: Plan, records = {}) =>
  toApprovalDetails(
    ...([
      {
        incident: 'i',
        proposal: 'p',
        code: 'k7m2q',
        kind: 'plan_approval',
        status: 'pending',
        approvals: [],
        ...request,
      },
      { plan: proposed },
      {},
      records,
    ] as unknown as Parameters<typeof toApprovalDetails>),
  );

test('a long diff is cut with a note, but never at a prompt for its approval', () => {
  const diff = Array.from({ length: 60 }, (_, index) => `+key${index}: value`).join('\n');
  const request = toRequest({}, { ...plan, diff });
  expect(formatRequest(request, 'mendgate')).toMatch(/more lines\n +A part of the change is left out/);
  for (const text of [formatPlan(request), formatRequest(request, 'mendgate', true)])
    expect(text.match(/\+key\d+/g)).toHaveLength(60);
});

test("only Mendgate's own sentences are converted to the terminal's time zone", () => {
  vi.stubEnv('TZ', 'Asia/Tokyo');
  const evidence = [{ id: 'E1', from: 'log', message: 'stopped at 08:01 UTC' }];
  const text = formatPlan({
    plan: { ...plan, rootCause: 'It hung at 08:01 UTC', evidence, diff: '+start: 08:01 UTC' },
  });
  expect(text).toMatch(/hung at 17:01 GMT\+9\.\n +> stopped at 08:01 UTC\n.*\+start: 08:01 UTC/s);
});

/** Formats a checkpoint that follows a step with this output. */
function formatCheckpoint(log: string): string {
  const confirmation = {
    command: 'systemctl restart cache',
    approved: { next: 'execute' },
    rejected: { next: 'close' },
    expired: { label: 'Stop' },
  };
  const operation = { proposal: 'p', step: 0, direction: 'forward', output: { log } };
  return formatPlan(toRequest({ kind: 'confirmation', confirmation }, plan, { operations: [operation] }));
}

test('the output at a checkpoint does not look like the command to approve', () => {
  expect(formatCheckpoint('rm -rf /data\n')).toMatch(
    /Output of step 1:\n +\| rm -rf \/data\n +Command:\n +> systemctl restart cache/,
  );
});

test('one long line of output does not push the decision off the screen', () => {
  const text = formatCheckpoint(`{"items":[${'"entry",'.repeat(5000)}],"depth":7}`);
  expect(text).toMatch(/has the earlier output\)\n.*"depth":7\}/);
  expect(text.length).toBeLessThan(2500);
});
