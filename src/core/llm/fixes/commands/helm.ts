import type { ActionRefusal } from '../../../actions/action.ts';
import { formatArguments, type Grammar, parseArguments } from './grammar.ts';
import { type CommandContext, harms, type Judgment } from './judgment.ts';

/** The other subcommands need a chart, which is a local directory or downloaded code, or print the Secrets of a release. */
const grammar: Grammar = {
  rollback: 'wait wait-for-jobs timeout= no-hooks cleanup-on-fail',
  history: 'max=',
  status: 'revision=',
  list: 'failed pending filter/f=',
  'get metadata': 'revision=',
};

/** Judges the arguments of Helm. */
export function judgeHelm(args: readonly string[], { ref }: CommandContext): Judgment | ActionRefusal {
  if (ref.namespace === undefined)
    return { refused: 'the target of a helm command must be in the namespace of its release' };
  if (['uninstall', 'delete'].includes(args[0] ?? '')) return harms.data;
  const parsed = parseArguments('helm', args, grammar, ref.namespace);
  if ('refused' in parsed) return parsed;
  if (parsed.trailing.length > 0 || !parsed.operands.every((word) => /^[a-z\d][a-z\d.-]*$/.test(word)))
    return { refused: 'helm takes only the name of a release and the number of a revision' };
  const isRead = parsed.subcommand !== 'rollback';
  return {
    command: { program: 'helm', args: formatArguments(parsed) },
    isRead,
    cautions: isRead ? [] : ['It changes every object of the release, and can run the hooks of its chart.'],
    userReason: 'only a user runs a command of the LLM',
  };
}
