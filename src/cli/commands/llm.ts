import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { LlmCall, LlmCharge } from '../../contracts/llm/call.ts';
import type { IncidentReport } from '../../runtime/local/llm-incidents.ts';
import { formatCost } from '../../views/llm/cost.ts';
import { askToConfirm } from '../confirm.ts';
import { defineCommand } from '../define-command.ts';
import { printJson, printLine, printStderr, printTable } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/** The `llm` commands. */
export const llmCommand = defineCommand({
  usage: 'llm',
  examples: ['integrations llm check'],
  commands: [
    defineCommand({
      usage: 'check',
      description: 'Send a test prompt to the models in the LLM_* environment variables (needs no server)',
      options: [
        new Option('--incidents', 'Instead, measure LLM_MODEL on recorded incidents (states the cost limit first)'),
        new Option('--default-config <dir>', 'Directory that overrides the default configuration'),
      ],
      examples: ['integrations llm check', 'integrations llm check --incidents'],
      async run(session, { incidents, defaultConfig }: { incidents?: boolean; defaultConfig?: string }) {
        if (incidents) return checkIncidents(session, defaultConfig);
        const { checkLlm, listRemarks } = await import('../../runtime/local/llm-check.ts');
        const checks = await checkLlm(process.env, defaultConfig);
        if (session.format === 'json') printJson({ items: checks });
        else {
          printTable(
            ['TIER', 'MODEL', 'RESULT', 'SECONDS', ...chargeColumns],
            checks.flatMap(({ calls }) => calls).map(formatCall),
          );
          for (const remark of listRemarks(checks)) printLine(remark);
        }
        const failure = checks.find((check) => check.failure !== undefined)?.failure;
        if (failure !== undefined) throw new MendgateError('Unavailable', failure.message, failure.hint);
      },
    }),
  ],
});

/** The limit and the progress go to stderr, so that they also precede a JSON result. */
async function checkIncidents(session: Session, defaultConfig: string | undefined): Promise<undefined> {
  const { prepareMeasurement } = await import('../../runtime/local/llm-incidents.ts');
  const { model, count, limit, warning, run } = await prepareMeasurement(process.env, defaultConfig);
  printStderr(`${model} will investigate ${count} recorded incidents. None of your data is sent.`);
  printStderr(`Cost limit: $${limit.usd} and ${limit.tokens} tokens, in equal parts for each incident.`);
  if (warning !== undefined) printStderr(warning);
  if (!(await askToConfirm(session, 'Start?', 'Nothing was sent. To accept the limit, repeat the command with --yes.')))
    return void printLine('Nothing was sent.');
  const report = await run((name, index) => printStderr(`${index + 1}/${count} ${name}`));
  if (session.format === 'json') printJson({ model, limit, ...report });
  else printReport(report);
  if (report.items.every(({ status }) => status === 'failed'))
    throw new MendgateError('Unavailable', 'every investigation failed', 'Run the check without --incidents.');
}

function printReport({ items, total, advice }: IncidentReport): void {
  const judge = (isRight: boolean) => (isRight ? 'right' : 'wrong');
  const counts = [total.rightCauses, total.rightPlans, total.rightRulePlans].map((n) => `${n}/${items.length}`);
  printTable(
    ['INCIDENT', 'CAUSE', 'PLAN', 'RULES ALONE', 'SECONDS', ...chargeColumns],
    [
      ...items.map(({ name, cause, plan, rulePlan, seconds, usage }) => [
        name,
        cause === null ? 'no answer' : judge(cause.isRight),
        ...[plan, rulePlan].map(({ isRight, titles }) => `${judge(isRight)}${titles.length === 0 ? ' (no plan)' : ''}`),
        seconds.toFixed(1),
        ...formatCharge(usage),
      ]),
      ['total', ...counts, total.seconds.toFixed(1), ...formatCharge(total.usage)],
    ],
  );
  for (const { name, truth, cause, plan, notes } of items.filter(
    (item) => !item.cause?.isRight || !item.plan.isRight,
  )) {
    const answer = [`Cause: ${cause?.title ?? 'none'}`, `Plan: ${plan.titles.join('; ') || 'none'}`];
    printLine([`\n${name}: ${truth}`, ...answer, ...notes].join('\n  '));
  }
  if (advice !== undefined) printLine(`\n${advice}`);
}

const chargeColumns = ['TOKENS IN', 'TOKENS OUT', 'COST'];

const formatCharge = ({ inputTokens, cachedTokens, outputTokens, unpricedTokens, costUsd }: LlmCharge) => [
  `${inputTokens}${cachedTokens ? ` (${cachedTokens} cached)` : ''}`,
  String(outputTokens),
  formatCost({ costUsd, unpricedTokens }),
];

const formatCall = (call: LlmCall) => [
  call.tier,
  call.model,
  `${call.failure?.reason ?? call.status}${call.estimated ? ' (estimated usage)' : ''}`,
  call.durationSeconds?.toFixed(1) ?? '-',
  ...formatCharge(call),
];
