// What a user can do about a request, as commands.

import { type ApprovalDetails, listUnconfirmed } from '../../contracts/api/approvals.ts';
import { hasRawParams } from '../../contracts/changes/revert.ts';
import { sanitizeLine } from '../../text/text.ts';
import { formatUtcMinute } from '../../views/common/time.ts';
import { type Answer, listAnswers } from '../../views/decision/answers.ts';
import { isAsking } from '../../views/decision/steps.ts';
import { shortenIncidentId } from '../../views/incidents/overview.ts';
import { toCommandBlocks } from './header.ts';
import { type Block, emptyLine, type FormatOptions, toBlocks, withoutWrapping } from './screen.ts';

/** Lays out the answers to a request and its alternatives, each with its command. A closed request has none. */
export function listAnswerBlocks(request: ApprovalDetails, commandPrefix: string, options: FormatOptions): Block[] {
  if (!isAsking(request)) return [];
  const { kind, plan, inputError, expiresAt } = request;
  const commands = listCommands(request, options.verbose).map(
    ([label, command]) => `${label}: ${commandPrefix} ${command}`,
  );
  const notes = [
    plan.inputs && inputError !== undefined && `The last values were not accepted: ${inputError}`,
    kind === 'confirmation' && `Answer by ${formatUtcMinute(expiresAt)}.`,
  ].flatMap((note) => note || []);
  return [
    emptyLine,
    ...toBlocks('Next', notes, options),
    ...(notes.length > 0 ? toCommandBlocks(commands, options) : toBlocks('Next', commands, withoutWrapping(options))),
    ...(kind === 'confirmation' ? [] : listAlternativeBlocks(request, commandPrefix, options)),
  ];
}

function listCommands(request: ApprovalDetails, verbose: boolean): [label: string, command: string][] {
  const { code, kind, plan, incident, userSteps, unacknowledged, takenBy } = request;
  const answers: Record<Answer['id'], string> = {
    ran: `approvals ran ${code}`,
    fixed: `incidents fixed ${shortenIncidentId(incident)} NOTE`,
    approved: `approve ${code}`,
    skipped: `approve ${code} --skip-step`,
    rejected: `reject ${code}`,
    kept: `reject ${code} --keep-changes`,
  };
  const take =
    unacknowledged.length > 0 ? 'Acknowledge and see the command' : !takenBy && 'Tell others that you will run it';
  const values = plan.inputs?.map(({ name }) => `${name}=VALUE`).join(' ');
  const params = Object.keys(plan.action.params).join(', ');
  const isEditable = kind === 'plan_approval' && params !== '' && !plan.inputs && !hasRawParams(plan.action.id);
  const confirmation = listUnconfirmed(request).length > 0 ? ' (with --yes, add --confirm)' : '';
  const commands: ([string, string] | false)[] = [
    userSteps !== undefined && take && [take, `approvals take ${code}`],
    values !== undefined && ['Complete the plan', `approvals edit ${code} ${values}`],
    ...listAnswers(request).map(({ id, label }): [string, string] => [
      id === 'approved' ? label + confirmation : label,
      answers[id],
    ]),
    verbose && isEditable && [`Change ${params}`, `approvals edit ${code} NAME=VALUE`],
  ];
  return commands.filter((command) => command !== false);
}

function listAlternativeBlocks(
  { alternatives, code }: ApprovalDetails,
  commandPrefix: string,
  options: FormatOptions,
): Block[] {
  return alternatives.flatMap(({ id, title, opinion }, index) => {
    const objection = opinion?.verdict === 'opposed' ? `. The LLM objects: ${opinion.reason}` : '';
    return [
      ...toBlocks(index === 0 ? 'Options' : '', [title + objection], options),
      ...toCommandBlocks([`${commandPrefix} approvals edit ${code} --alternative ${id}`], options),
    ];
  });
}

/** Says how to approve a plan that has effects to confirm. */
export const explainConfirmation = (commandPrefix: string, code = 'CODE'): string =>
  `\`${commandPrefix} approve ${code}\` asks for each confirmation. With --yes, add --confirm.`;

/** Asks for the confirmation of an effect that is not known to be safe. The caller adds the question mark. */
export const toConfirmQuestion = (text: string): string => `${sanitizeLine(text)} Confirm this change`;
