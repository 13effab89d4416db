import { toMillis } from '../../contracts/common/time.ts';
import { maxVerificationViews, type Verification, VerificationView } from '../../contracts/remediation/verification.ts';
import { redactText } from '../platform/common/redaction.ts';

/** Parsing drops every other field, so a field that is added to the stored record stays private. */
const PublicFields = VerificationView.strip();

/** Returns the latest verifications by proposal ID, oldest first. They can quote logs, so only users may read them. */
export function toVerificationViews(
  verifications: ReadonlyMap<string, Verification>,
): Record<string, VerificationView> {
  const latest = [...verifications]
    .sort(([, a], [, b]) => toMillis(a.startedAt) - toMillis(b.startedAt))
    .slice(-maxVerificationViews);
  return Object.fromEntries(latest.map(([proposal, verification]) => [proposal, toVerificationView(verification)]));
}

/** Readers quote many sources, so their text is redacted once more. IDs are not, because they must stay distinct. */
export function toVerificationView(verification: Verification): VerificationView {
  const indicators = verification.indicators.map(({ state: _, ...indicator }) => ({
    ...indicator,
    name: redactText(indicator.name),
    measurements: indicator.measurements.map(redactMessage),
  }));
  return PublicFields.parse({ ...redactMessage(verification), indicators });
}

const redactMessage = <T extends { message?: string | undefined }>(item: T): T =>
  item.message === undefined ? item : { ...item, message: redactText(item.message) };
