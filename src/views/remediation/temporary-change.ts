import { isOwnManager } from '../../contracts/changes/change.ts';
import type { TemporaryChange, TemporaryEnd } from '../../contracts/remediation/temporary-change.ts';
import { joinSentences, toSentence } from '../../text/text.ts';
import { describeFieldDiff } from '../changes/change.ts';
import { nameDeployer } from './deployer.ts';

/** Describes the fields of a change, one in each line, or names it if it has none. */
export const describeFields = ({ fields, title }: TemporaryChange): string[] =>
  fields.length > 0 ? fields.map(describeFieldDiff) : [title];

/** Says why a change is or was temporary. */
export function describeReason({ stopgap, deployer, end }: TemporaryChange): string {
  const lack = end ? 'did not have it' : 'does not have it, so the next deployment can undo it';
  return joinSentences(
    stopgap !== undefined && toSentence(`it ${end ? 'was' : 'is'} a stopgap: ${stopgap}`),
    deployer && `The source of ${nameDeployer(deployer)} ${lack}.`,
  );
}

const endings: Record<TemporaryEnd['type'], string> = {
  deployed: 'Kept in a deployment',
  accepted: 'Accepted',
  undone: 'Undone',
  reverted: 'Set back to the earlier value',
  changed: 'Replaced with another value',
  deleted: 'The resource was deleted',
};

/** Says how a change ended, as in `Accepted by ada: the load is here to stay`. */
export function describeEnd({ type, by, revision, note }: TemporaryEnd): string {
  const author = revision ?? (isOwnManager(by) ? 'a fix of Mendgate' : by);
  return `${endings[type]}${author ? ` by ${author}` : ''}${note ? `: ${note}` : ''}`;
}
