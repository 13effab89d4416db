// People explain a change in annotations. The text is untrusted: it is quoted as evidence, and never followed.

import type { FieldDiff } from '../../../contracts/changes/change.ts';
import { changeCause } from '../../../contracts/changes/revert.ts';
import { type Instant, secondsBetween } from '../../../contracts/common/time.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { sanitizeLine, truncateText } from '../../../text/text.ts';
import { toTargetKey } from '../../evidence/format.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { listDifferences } from './differences.ts';

/** `kubectl annotate` is a command of its own, and the history may notice it at another read than the change. */
const annotationSeconds = 120;
const maxTexts = 3;
const maxQuoteLength = 300;

/** What somebody wrote in an annotation of an object. */
export interface AddedText {
  object: Target;
  text: string;
}

/** Whether a field is an annotation that has got a text for people. Tools write identifiers, lists and code. */
export const addsText = ({ path, after }: FieldDiff): boolean =>
  path.at(-2) === 'annotations' &&
  typeof after === 'string' &&
  (path.at(-1) === changeCause ? after !== '' : /\p{L} \p{L}/u.test(after) && !/^[{[]|[;}]\s*$/.test(after));

/**
 * Lists the texts that were added together with a change, to its objects or to their namespace. Those of the objects come
 * first, the newest before older ones.
 */
export function listAddedTexts(
  cluster: ClusterState,
  { object: { namespace }, at }: { object: Target; at?: Instant | undefined },
  objects: readonly Target[],
): AddedText[] {
  if (at === undefined) return [];
  const keys = new Set(objects.map(toTargetKey));
  const recent = listDifferences(cluster, namespace)
    .filter((other) => Math.abs(secondsBetween(other.at, at)) <= annotationSeconds)
    .toReversed();
  const texts = [
    ...recent.filter(({ target }) => keys.has(toTargetKey(target))),
    ...recent.filter(({ target }) => target.kind === 'Namespace' && target.name === namespace),
  ].flatMap(({ target, fields }) =>
    fields.filter(addsText).map(({ after }) => ({ object: target, text: String(after) })),
  );
  return texts
    .filter(({ text }, index) => texts.findIndex((other) => other.text === text) === index)
    .slice(0, maxTexts);
}

/** Makes an author's text safe to show. */
export const quote = (text: string): string => truncateText(redactText(sanitizeLine(text)), maxQuoteLength);
