/** How Kubernetes, ECS and load balancers report that a health check has failed. */
const failedCheck = /probe fail|failed (?:\w{1,20} )?health checks|\bis unhealthy in\b|\bfail the check\b/i;

/** Whether a platform's message says that a health check fails. That shows how something fails, and not why. */
export const reportsFailedCheck = (message: string): boolean => failedCheck.test(message);
