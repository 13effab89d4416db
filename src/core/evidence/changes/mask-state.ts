import { mapChildren } from '../../../contracts/common/json.ts';
import { sanitizeText } from '../../../text/text.ts';
import { createEvidenceRedactor, createPseudonymizer } from '../../platform/common/evidence-redactor.ts';

/** Returns the size of a value as JSON. */
export const countBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

/** Masks the desired state of one object. The result does not depend on which other objects were read. */
export function maskState<T>(state: T, key: string | undefined): T {
  const pseudonymize = createPseudonymizer(key);
  // The redactor removes control characters without a trace, and a revert would then restore another value.
  const protect = (value: unknown): unknown =>
    typeof value === 'string' && sanitizeText(value) !== value ? pseudonymize(value) : mapChildren(value, protect);
  const redactor = createEvidenceRedactor(key);
  return redactor.repeats(redactor.json(protect(state) as T));
}
