const latest = Date.parse('9999-12-31T23:59:59.999Z');

/** Formats epoch milliseconds as ISO 8601, clamped to the years 0 to 9999 so that the strings sort chronologically. */
export function formatTimestamp(ms: number): string {
  return new Date(Math.min(Math.max(ms, -62_167_219_200_000), latest)).toISOString();
}
