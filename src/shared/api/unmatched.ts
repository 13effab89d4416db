import type { Route } from '../../contracts/api/routes/registry.ts';
import { MendgateError } from '../../contracts/common/errors.ts';

function matchesPath(pattern: string, path: string): boolean {
  const expected = pattern.split('/');
  const actual = path.split('/');
  return (
    expected.length === actual.length &&
    expected.every((part, index) => (part.startsWith(':') ? actual[index] !== '' : part === actual[index]))
  );
}

/** Explains why a request has no handler: `MethodNotAllowed` if its path has only other methods, or else `NotFound`. */
export function toUnmatchedError(routes: readonly Route[], method: string, path: string): MendgateError {
  const methods = new Set<string>(routes.filter((route) => matchesPath(route.path, path)).map((route) => route.method));
  if (methods.size === 0 || methods.has(method))
    return new MendgateError(
      'NotFound',
      `no route for ${method} ${path}`,
      'GET /api/v1/openapi.json describes every route.',
    );
  const allow = [...methods].sort().join(', ');
  return new MendgateError('MethodNotAllowed', `${path} does not support ${method}`, `Use one of: ${allow}.`, {
    allow,
  });
}
