import { createInterface } from 'node:readline';
import { Option } from 'commander';
import { quote } from 'shlex';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Issue } from '../../contracts/probes/report.ts';
import { listOpenIssues, ReviewDecision } from '../../contracts/probes/review.ts';
import { loadReport, type SavedReport, saveReview } from '../../runtime/local/probes/reports.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatFix } from '../../views/probes/report.ts';
import { defineCommand } from '../define-command.ts';
import { formatIssue } from '../output/probes.ts';
import { getTerminalWidth, printLine, printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/** Undefined means quit. */
type Answer = Omit<ReviewDecision, 'at'> | undefined;

/** The prompt shows the first choice as the answer after Enter or Ctrl+C. */
const choices = [
  { value: 'q', label: 'Quit and resume later' },
  { value: 'a', label: 'Approve all fixes', needsFixes: true },
  { value: 's', label: 'Select fixes', needsFixes: true },
  { value: 'd', label: 'Defer to the next review' },
  { value: 'i', label: 'Ignore until it is resolved' },
];

/** The `review` command, which records decisions on a probe report and changes no service. */
export const reviewCommand = defineCommand({
  usage: 'review [report]',
  options: [new Option('--all', 'Also review the issues that are already approved or ignored')],
  examples: ['services review', 'services review 01JFX3Q8Z5N2V7K4M6T9B0C1DE --all'],
  async run({ args: { report: name }, ...session }, options: { all?: boolean }) {
    const saved = loadReport(session.data, name);
    const { report, review } = saved;
    await reviewIssues(session, saved, options.all ? report.issues : listOpenIssues(report, review));
    const manifest = saveReview(session.data, saved) ?? null;
    return { saved, manifest };
  },
  print({ saved, manifest }, session) {
    const { report } = saved;
    if (report.issues.length === 0) printLine(`Report ${report.id} has no issues to review.`);
    else printOutcome(session, saved, manifest);
  },
  toJson: ({ saved, manifest }) => ({ report: saved.report.id, decisions: saved.review, manifest }),
});

/** Saves each decision before the next question, so that an interruption loses none. */
async function reviewIssues({ data, format }: Session, saved: SavedReport, issues: readonly Issue[]): Promise<void> {
  const print = format === 'json' ? printStderr : printLine;
  using reader = process.stdin.isTTY ? undefined : createInterface({ input: process.stdin });
  const lines = reader?.[Symbol.asyncIterator]();
  for (const issue of issues) {
    print(
      `\n${formatIssue(issue, { total: saved.report.issues.length, width: getTerminalWidth(), directory: saved.path })}\n`,
    );
    const answer = lines ? parseAnswer(issue, (await lines.next()).value ?? 'q') : await prompt(issue);
    if (answer === undefined) return;
    saved.review[issue.id] = { ...answer, at: new Date().toISOString() };
    saveReview(data, saved);
  }
}

async function prompt(issue: Issue): Promise<Answer> {
  const { isCancel, multiselect, selectKey } = await import('@clack/prompts');
  const output = process.stderr;
  const hasFixes = issue.fixes.length > 0;
  const key = await selectKey({
    message: sanitizeLine(`Decision for ${issue.service}${hasFixes ? '' : ' (Mendgate has no fix)'}`),
    options: choices.filter(({ needsFixes }) => hasFixes || !needsFixes),
    output,
  });
  if (isCancel(key) || !key) return undefined;
  if (key !== 's') return parseAnswer(issue, key);
  const fixes = await multiselect({
    message: 'Fixes to approve',
    options: issue.fixes.map((fix, index) => ({ value: index, label: sanitizeLine(formatFix(fix)) })),
    required: false,
    output,
  });
  if (!Array.isArray(fixes)) return undefined;
  return fixes.length === 0 ? prompt(issue) : { verdict: 'approved', fixes };
}

function parseAnswer({ fixes, rank }: Issue, line: string): Answer {
  const [key, ...numbers] = line
    .trim()
    .toLowerCase()
    .split(/[\s,]+/);
  if (key === 'q') return undefined;
  if (key === 'd' || key === 'i') return { verdict: key === 'd' ? 'deferred' : 'ignored', fixes: [] };
  const isAll = key === 'a' && numbers.length === 0;
  const selected = isAll ? [...fixes.keys()] : numbers.map((number) => Number(number) - 1);
  if ((isAll || key === 's') && selected.length > 0 && selected.every((index) => index in fixes))
    return { verdict: 'approved', fixes: selected };
  throw new MendgateError(
    'InvalidInput',
    `invalid answer for issue ${rank}`,
    `Give one line per issue: ${fixes.length > 0 ? 'a, s with fix numbers (s 1 2), ' : ''}d, i or q. Earlier answers are saved.`,
  );
}

function printOutcome({ commandPrefix }: Session, { report, review }: SavedReport, manifest: string | null): void {
  const decisions = Object.values(review);
  const counts = ReviewDecision.shape.verdict.options.map(
    (verdict) => `${decisions.filter((decision) => decision.verdict === verdict).length} ${verdict}`,
  );
  printLine(`\nIssues: ${counts.join(', ')}, ${report.issues.length - decisions.length} not reviewed.`);
  if (listOpenIssues(report, review).length > 0) printLine(`Resume: ${commandPrefix} services review ${report.id}`);
  if (manifest !== null) printLine(`Apply:  ${commandPrefix} services apply ${quote(manifest)}`);
}
