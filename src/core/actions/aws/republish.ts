// An alias serves an immutable version. Only a new version can give it a new setting, or that of a deleted version.

import type { AwsChange } from '../../../contracts/aws/changes.ts';
import { getElementName } from '../../../contracts/aws/resource-types/action.ts';
import { editedSuffix, findUnpublished } from '../../../contracts/aws/resource-types/lambda.ts';
import { findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import type { FieldDiff } from '../../../contracts/changes/change.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import { sum, toVersionSuffix } from '../../evidence/aws/metrics.ts';
import type { AwsView } from '../../evidence/aws/view.ts';
import { isViewOf } from '../../evidence/aws/view.ts';
import { toFieldId } from '../../evidence/changes/fields.ts';
import type { ActionRefusal, AwsStepDraft } from '../action.ts';
import { toAwsStep } from './define.ts';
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

/** Plans the step that brings new values of a function's settings to the callers of its alias, if they need one. */
export function planPublication(
  object: Resource,
  view: AwsView,
  values: readonly FieldDiff[],
): { steps: AwsStepDraft[]; notes: string[] } | ActionRefusal {
  const versioned = values.filter(({ path }) => findSetting(object.kind, path).isVersioned);
  const aliases = isViewOf(view, 'function') && versioned.length > 0 ? (view.state.aliases ?? []) : [];
  const published = aliases.filter(({ version }) => version !== '$LATEST');
  const isInvoked = (suffix = '') => sum(view.metrics[`Invocations${suffix}`] ?? []) > 0;
  const [alias, other] = published.filter(
    ({ name, version, earlierVersions }) =>
      !isInvoked() || [version, ...earlierVersions].some((item) => isInvoked(toVersionSuffix(name, item))),
  );
  const notes = published
    .filter((item) => item !== alias)
    .map(({ name }) => `Alias ${name}, which had no recent invocations, keeps its version and its settings.`);
  if (alias === undefined) return { steps: [], notes };
  const { name, version } = alias;
  if (other !== undefined)
    return { refused: `aliases ${name} and ${other.name} both serve versions: deploy the setting to the right one` };
  if (alias.splitsTraffic)
    return { refused: `alias ${name} is shifting traffic: wait for that deployment, or stop it` };
  const unpublished = findUnpublished(view.settings ?? {}, name);
  if (unpublished !== undefined)
    return {
      refused: `alias ${name} needs a new version, which would also release an edit of ${unpublished} in $LATEST`,
    };
  const publish = {
    replaces: version + editedSuffix,
    settings: [...new Set(versioned.map(({ path }) => String(path[0])))],
  };
  const step = toAwsStep(
    object,
    view,
    { action: 'lambda.roll-back-alias', alias: name, before: version, after: publish.replaces, publish },
    {
      title: `Publish a version of ${object.name}, and move alias ${name} to it`,
      effect: 'reversible',
      idempotent: true,
    },
  );
  // Nobody chooses this version. It has the same code, and differs only in the values of the step before it.
  const fieldSources = { [toFieldId(['spec', 'aliases', { key: 'name', value: name }, 'version'])]: 'state' } as const;
  return {
    steps: [{ ...step, details: [], fieldSources }],
    notes: [
      `Alias ${name} serves version ${version}, so Mendgate publishes the same code with the new settings.`,
      ...notes,
    ],
  };
}
