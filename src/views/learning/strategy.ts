import type { StrategyScope } from '../../contracts/learning/strategy.ts';
import { formatResource } from '../common/resource.ts';

/** Formats a scope, such as `namespace shop in prod`. */
export function formatScope(scope: StrategyScope): string {
  if (scope.level === 'cause') return 'all resources';
  const location = scope.cluster ? `in ${scope.cluster}` : 'outside Kubernetes';
  if (scope.level === 'resource') return `${formatResource(scope.resource)} ${location}`;
  return `${scope.namespace ? `namespace ${scope.namespace}` : 'resources without a namespace'} ${location}`;
}
