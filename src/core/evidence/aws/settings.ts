import type { AwsResourceChange, AwsSettings } from '../../../contracts/aws/evidence.ts';
import { findSetting } from '../../../contracts/aws/resource-types/registry.ts';
import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { describeFieldDiff } from '../../../views/changes/change.ts';
import { createPseudonymizer } from '../../platform/common/evidence-redactor.ts';
import { diffObjects } from '../changes/diff.ts';
import { countBytes, maskState } from '../changes/mask-state.ts';

/** For one setting. ECS allows a task definition 64 KiB, and nearly all are far smaller. */
const maxBytes = 32_000;

/**
 * Masks settings as the change history masks a Kubernetes object. A setting that is too large becomes one pseudonym, so
 * its changes show but cannot be undone. The settings that the type declares as identifiers stay as they are.
 *
 * @param key - The key of the pseudonyms. Without it, those of two calls cannot be compared.
 */
export function maskSettings(kind: string, settings: AwsSettings, key: string | undefined): AwsSettings {
  const pseudonymize = createPseudonymizer(key);
  const bounded = Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, countBytes(value) > maxBytes ? pseudonymize(JSON.stringify(value)) : value]],
  );
  const identifiers = bounded.filter(([name]) => findSetting(kind, [String(name)]).isIdentifier);
  return { ...maskState(Object.fromEntries(bounded), key), ...Object.fromEntries(identifiers) };
}

/** Lists the smallest differences between two masked settings. Paths begin with the name of a setting. */
export const diffSettings = (before: AwsSettings, after: AwsSettings): FieldDiff[] => diffObjects(before, after);

/** Describes a change in one line, with up to ten of its differences and its author. */
export function describeResourceChange({ object, message, diff = [], by }: AwsResourceChange): string {
  const what = diff.slice(0, 10).map(describeFieldDiff).join('; ') || message;
  return `${object ? `${formatAwsRef(object)}: ` : ''}${what}${by === undefined ? '' : ` by ${by}`}`;
}
