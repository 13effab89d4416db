import { MendgateError } from '../../contracts/common/errors.ts';

/** Matches the media type of a URL-encoded form. */
export const formContentType = /^\s*application\/x-www-form-urlencoded\s*(;|$)/i;
const maxFields = 1000;

/**
 * Converts a URL-encoded form to JSON, and returns any other body unchanged. A repeated field becomes a list, and a
 * sole field named `payload` is taken to hold the JSON.
 *
 * @throws MendgateError `TooLarge` if the form has too many fields.
 */
export function convertFormToJson(bytes: Uint8Array, contentType: string): Uint8Array {
  if (!formContentType.test(contentType)) return bytes;
  const text = new TextDecoder().decode(bytes);
  // `curl -d` labels JSON as a form.
  if (/^\s*[{[]/.test(text)) return bytes;
  if (text.split('&', maxFields + 1).length > maxFields)
    throw new MendgateError('TooLarge', `the form has more than ${maxFields} fields`, 'Send JSON instead.');
  const form = new URLSearchParams(text);
  const json = form.size === 1 && form.get('payload');
  if (json) return new TextEncoder().encode(json);
  const fields = [...new Set(form.keys())].map((name) => {
    const values = form.getAll(name);
    return [name, values.length === 1 ? values[0] : values];
  });
  return new TextEncoder().encode(JSON.stringify(Object.fromEntries(fields)));
}
