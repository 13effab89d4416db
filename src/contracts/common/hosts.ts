/**
 * Whether a host is `localhost`, `127.0.0.1` or `::1`, with or without brackets. Plain HTTP and access without a token are
 * allowed only for these.
 */
export const isLocalhost = (host: string): boolean => ['localhost', '127.0.0.1', '::1', '[::1]'].includes(host);

/** Like `isLocalhost`, but accepts all of 127.0.0.0/8. */
export const isLoopback = (host: string): boolean => isLocalhost(host) || /^127(\.\d{1,3}){3}$/.test(host);
