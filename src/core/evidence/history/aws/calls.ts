// The API calls that change AWS resources. They say who and when, and never supply a value for a plan.

import { listChangedValues } from '../../../../contracts/aws/changes.ts';
import type { AwsWrite } from '../../../../contracts/aws/evidence.ts';
import { awsResourceTypes, findResourceType, findSetting } from '../../../../contracts/aws/resource-types/registry.ts';
import type { AwsRef } from '../../../../contracts/aws/resources.ts';
import type { Change, FieldDiff } from '../../../../contracts/changes/change.ts';
import { formatOwnManager } from '../../../../contracts/changes/change.ts';
import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import type { AwsStep } from '../../../../contracts/remediation/step.ts';
import { sanitizeLine } from '../../../../text/text.ts';
import { formatAwsRef } from '../../../../views/aws/resources.ts';
import { redactText } from '../../../platform/common/redaction.ts';
import type { Write } from '../../../platform/ports/storage.ts';
import { createChangeItem, getAwsHistory } from '../list-changes.ts';

/** An account and one of its Regions. */
export interface AwsLocation {
  account: string;
  region: string;
}

export const roleKind = 'AWS::IAM::Role';
export const eksClusterKind = 'AWS::EKS::Cluster';
/** The object under which Mendgate's own writes are stored. Their `target` is the resource. */
export const ownWrites = { kind: 'AWS::Mendgate::Writes', name: 'own' };

/** Whether the object or the target of a change is a resource. */
export const isAbout = (object: unknown, ref: Change['object']): boolean =>
  formatAwsRef(object as AwsRef) === formatAwsRef(ref);

/** What resources use but the rules do not read, with the settings that name it. */
export const usedTypes = [
  { kind: roleKind, service: 'iam', parameter: 'role', settings: ['role', 'executionRole'] },
  { kind: 'AWS::EC2::SecurityGroup', service: 'ec2', parameter: 'group', settings: ['securityGroups'] },
  { kind: 'AWS::KMS::Key', service: 'kms', parameter: 'key', settings: ['kmsKey'] },
];

/** Tags do not affect how a resource works, and running a state machine does not change it. */
const routineCalls = /^(?:Tag|Untag)|Tags|Execution$/;
const maxObjects = 10;

/** Returns the name or ID at the end of an ARN or URL. */
export const getLastPart = (identifier: string): string => identifier.slice(identifier.lastIndexOf('/') + 1);

const getNoun = (kind: string): string => kind.slice(kind.lastIndexOf(':') + 1);

/** AWS names a parameter after its type: `tableName`, `queueUrl`, `dBInstanceIdentifier` or just `service`. */
const findIdentifiers = ({ name, identifiers }: AwsWrite, noun: string): string[] =>
  identifiers
    .filter(({ key }) =>
      key === 'name'
        ? name.includes(noun)
        : key.replace(/(?:name|arn|id|identifier|url)$/i, '').toLowerCase() === noun.toLowerCase(),
    )
    .map(({ value }) => value);

/** Lists what a call changed. A call can also name what it only uses, as `RunInstances` does a security group. */
function listObjects(write: AwsWrite): AwsRef[] {
  const { service, name, identifiers } = write;
  const clusters = findIdentifiers(write, 'Cluster').map(getLastPart);
  const arns = identifiers.flatMap(({ value }) => {
    const [prefix, , owner, , , ...resource] = value.split(':');
    return prefix === 'arn' && owner === service ? `${service}:${resource.join(':')}` : [];
  });
  const resources = awsResourceTypes
    .filter(({ reads }) => reads.some((action) => action.startsWith(`${service}:`)))
    .filter(({ kind }) => !usedTypes.some((type) => type.kind === kind))
    .flatMap(({ kind, arn, inspect }) => {
      const parent = inspect?.parentOption && (clusters[0] ?? 'default');
      const named = findIdentifiers(write, getNoun(kind)).filter((value) => !value.startsWith('arn:'));
      return [
        ...arns.map((text) => arn?.exec(text)?.groups).filter((groups) => groups !== undefined),
        ...named.map((value) => ({ name: getLastPart(value).replace(/:.*/, ''), parent })),
      ].map(({ name = '', parent }) => ({ kind, ...(parent && { namespace: parent }), name }));
    });
  const used = usedTypes
    .filter((type) => type.service === service && name.includes(getNoun(type.kind)))
    .flatMap(({ kind, parameter }) =>
      findIdentifiers(write, parameter).map((value) => ({ kind, name: getLastPart(value) })),
    );
  const all = [
    ...resources,
    ...used,
    ...(service === 'eks' ? clusters : []).map((name) => ({ kind: eksClusterKind, name })),
  ];
  return [...new Map(all.map((ref) => [`${ref.kind} ${ref.name}`, ref])).values()].slice(0, maxObjects);
}

const clean = (text: string): string => redactText(sanitizeLine(text)).slice(0, 300);

/** Converts a CloudTrail event to a change without values for each resource that it changed. */
export function describeWrite(write: AwsWrite, location: AwsLocation): Change[] {
  const { name, at, by, isAutomatic, isFromStack, identifiers } = write;
  if (routineCalls.test(name)) return [];
  return listObjects(write).flatMap((ref) => {
    // What AWS does by itself is kept only to explain a difference in settings.
    if (isAutomatic && findResourceType(ref.kind)?.settings === undefined) return [];
    const others = identifiers.filter(({ key, value }) => /(?:Name|Arn)$/.test(key) && !value.endsWith(ref.name));
    const detail = [...new Set(others.map(({ value }) => getLastPart(value)))].slice(0, 2).join(', ');
    return {
      at,
      ...(by !== undefined && { by: clean(by) }),
      ...(isAutomatic && { isAutomatic }),
      ...(isFromStack && { isFromStack }),
      object: { ...ref, ...location },
      message: clean(detail === '' ? name : `${name} (${detail})`),
    };
  });
}

/** Lists the settings that a step writes. An action with one value does not say which of its settings gets it. */
function listWrittenFields({ ref, change }: AwsStep, side: 'before' | 'after'): FieldDiff[] {
  const toField = (key: FieldDiff['path'][number] | undefined, after: Json | undefined): FieldDiff => ({
    path: [key ?? ''],
    ...(after !== undefined && { after }),
  });
  if ('fields' in change) return change.fields.map((field) => toField(field.path[0], field[side]));
  if (!('after' in change)) return [];
  const value: Json = change[side];
  return Object.entries(findResourceType(ref.kind)?.settings ?? {})
    .filter(([, { writtenBy }]) => writtenBy === change.action)
    .flatMap(([key]) => (isRecord(value) ? Object.values(value) : [value]).map((after) => toField(key, after as Json)));
}

/** AWS chooses the number of a copy, so a step that may make one is recognized by the value that it replaces. */
const listReplacedFields = ({ ref, change }: AwsStep): FieldDiff[] =>
  listChangedValues(change).flatMap(({ path, before }) =>
    findSetting(ref.kind, path).findOriginal && before !== undefined ? { path: path.slice(0, 1), before } : [],
  );

/** Builds the write that records what Mendgate is about to change, so that it is recognized without CloudTrail. */
export function createOwnWriteItem(
  step: AwsStep,
  operation: { tenant: string; proposal: string; id: string; isRollback: boolean; at: Instant },
): Write {
  const { tenant, proposal, id, isRollback, at } = operation;
  return createChangeItem({ tenant, cluster: getAwsHistory(step.ref.region ?? '') }, id, {
    at,
    by: formatOwnManager(proposal),
    object: ownWrites,
    target: step.ref,
    message: step.change.action,
    diff: isRollback
      ? listWrittenFields(step, 'before')
      : [...listWrittenFields(step, 'after'), ...listReplacedFields(step)],
  });
}
