import { toMendgateError } from '../../../../contracts/common/errors.ts';
import type { Instant } from '../../../../contracts/common/time.ts';
import { shortenAround } from '../../../../text/excerpt.ts';
import { redactText } from '../../common/redaction.ts';
import type { EvidenceClient } from '../../ports/evidence-sources.ts';

/** Within the time that API Gateway allows for a request. */
const budget = { calls: 60, bytes: 8_000_000, seconds: 8 };

/** Reads a sample from a source. The message says what was read, or what failed and what to do. */
export async function testSource(
  { name, test }: EvidenceClient,
  sample: { namespace: string; at: Instant },
): Promise<{ ok: boolean; message: string }> {
  try {
    const counts = (await test?.({ ...sample, budget })) ?? [];
    return { ok: true, message: redactText(`can read ${name} (${counts.join(', ')})`) };
  } catch (error) {
    const { message, hint } = toMendgateError(error);
    return {
      ok: false,
      message: `cannot read ${name}: ${shortenAround(redactText(message), 500)}. ${redactText(hint)}`,
    };
  }
}
