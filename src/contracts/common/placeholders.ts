/** Matches what stands for a masked value in a text or in its JSON. It has one group, so `split` keeps the matches. */
const placeholder =
  /((?:(?<![\w-])|(?<=\\[nrt]|(?:^|[\s"])-p))secret:(?:[\da-f]{8}|redacted)(?![A-Za-z\d])|<secret-\d+>)/;

/** The placeholder that says nothing about its value. Two of any other are equal only if their values are. */
export const anonymousPlaceholder = 'secret:redacted';

/** Whether a JSON value contains a placeholder. An image such as `vault-secret:3fa91c07` is not one. */
export const hasPlaceholder = (value: unknown): boolean => placeholder.test(JSON.stringify(value));

/** Splits a text at its placeholders. They are at the odd positions of the result. */
export const splitAtPlaceholders = (text: string): string[] => text.split(placeholder);
