/** Any JSON value. */
export type Json = null | boolean | number | string | Json[] | JsonObject;
/** A JSON object. */
export interface JsonObject {
  [key: string]: Json;
}

/** The Step Functions quota for state input and output: 256 KiB of UTF-8. */
export const maxPayloadBytes = 262_144;

/** Whether a value is an object other than null or an array. */
export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Serializes a value. Undefined and functions become `null`, as in a Lambda response.
 *
 * @throws TypeError for a cycle or bigint, or RangeError if the nesting is too deep.
 */
export function stringifyJson(value: unknown): string {
  return JSON.stringify(value) ?? 'null';
}

/** Parses JSON text without further validation. */
export function parseJson(text: string): Json {
  return JSON.parse(text) as Json;
}

/** Whether a string exceeds the payload limit when encoded as UTF-8. */
export const isTooLarge = (text: string): boolean => Buffer.byteLength(text) > maxPayloadBytes;
