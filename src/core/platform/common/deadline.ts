/** Returns the result of a read, or undefined if it takes longer. The read is not stopped, and a late error is ignored. */
export function waitAtMost<T>(seconds: number, read: Promise<T>): Promise<T | undefined> {
  const signal = AbortSignal.timeout(seconds * 1000);
  const late = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined)));
  return Promise.race([read, late]);
}
