import { formatIssues } from '../../src/contracts/common/errors.ts';
import { type SettingName, settingSchemas } from '../../src/contracts/config/settings.ts';

/**
 * Validates an edited document with the server's schema.
 *
 * @returns The error message, or undefined if the document is valid.
 */
export function validateSettingDraft(name: SettingName, text: string): string | undefined {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    return `Invalid JSON: ${error instanceof Error ? error.message : 'parse error'}`;
  }
  const result = settingSchemas[name].safeParse(document);
  return result.success ? undefined : formatIssues(result.error);
}
