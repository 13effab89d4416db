// An alias serves an immutable version. If the earlier one is deleted, only a new version can bring its configuration back.

import type { AwsChange } from '../../../contracts/aws/changes.ts';
import { getElementName } from '../../../contracts/aws/resource-types/action.ts';
import { findUnpublished } from '../../../contracts/aws/resource-types/lambda.ts';
import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { AwsView } from '../../evidence/aws/view.ts';
import type { ActionRefusal } from '../action.ts';
import { describeAbsent, getStatus } from './references.ts';

/** How to undo a release whose alias cannot be moved back. */
export interface Republication {
  /** The release, with the differences between its versions as edits of `$LATEST`. */
  fields: FieldDiff[];
  /** Returns the change that then publishes `$LATEST` and moves the alias, given the settings that were restored. */
  publish(settings: string[]): Extract<AwsChange, { alias: string }>;
  /** What the approver is told. */
  note: string;
}

/** Plans around the deleted version that a release has moved an alias from. Returns undefined if there is none. */
export function planRepublication(
  view: AwsView,
  fields: readonly FieldDiff[],
  stack: string | undefined,
): Republication | ActionRefusal | undefined {
  const toVersion = ({ before }: FieldDiff) => ({ type: 'version', name: String(before) });
  const move = fields.find((field) => field.path[0] === 'aliases' && getStatus(view, toVersion(field)) === 'absent');
  if (move === undefined) return undefined;
  const [alias = '', version] = [getElementName(move), toVersion(move)];
  const details = fields.filter((field) => field.path[0] === 'published' && getElementName(field) === alias);
  const edits = details.map((field) => ({ ...field, path: field.path.slice(2) })).filter(({ path }) => path.length > 0);
  const refuse = (reason: string): ActionRefusal => ({
    refused: `${reason}, and ${describeAbsent(version, stack)}`,
  });
  if (edits.length === 0) return refuse(`what alias ${alias} served before was not recorded`);
  if (edits.some(({ path }) => path[0] === 'code')) return refuse(`the code of ${view.ref.name} has changed`);
  const unpublished = findUnpublished(view.settings ?? {}, alias);
  if (unpublished !== undefined) return refuse(`a new version would also release an edit of ${unpublished} in $LATEST`);
  return {
    fields: [...fields.filter((field) => !details.includes(field)), ...edits],
    publish: (settings) => ({
      action: 'lambda.roll-back-alias',
      alias,
      before: String(move.after),
      after: version.name,
      publish: { replaces: version.name, settings },
    }),
    note: `Version ${version.name} is deleted, but its code is unchanged, so Mendgate restores its configuration, publishes that as a new version, and moves alias ${alias} to it.`,
  };
}
