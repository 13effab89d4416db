import type { Risk } from '../../contracts/remediation/plan.ts';

/**
 * Every action that an analyzer can recommend, with its default risk. Those implemented in `core/actions` are
 * executable; the rest are manual.
 *
 * Risk increases with blast radius: one pod, one workload, a shared object, then data and security.
 */
export const recommendedActions = {
  'workload.set-resources': { risk: 'medium', title: 'Update container requests or limits' },
  'workload.set-image': { risk: 'medium', title: 'Update the container image' },
  'workload.set-probe': { risk: 'medium', title: 'Update a probe' },
  'workload.set-env': { risk: 'medium', title: 'Update environment variables' },
  'workload.set-command': { risk: 'medium', title: 'Update the container command, arguments or lifecycle hooks' },
  'workload.set-volumes': { risk: 'medium', title: 'Update volumes or volume mounts' },
  'workload.set-reference': { risk: 'medium', title: 'Reference another ConfigMap, Secret or key' },
  'workload.set-service-account': { risk: 'high', title: 'Use another ServiceAccount' },
  'workload.set-grace-period': { risk: 'medium', title: 'Update the termination grace period' },
  'workload.use-cluster-dns': { risk: 'medium', title: 'Use the cluster DNS' },
  'workload.set-pull-secret': { risk: 'medium', title: 'Update imagePullSecrets' },
  'workload.set-scheduling': { risk: 'medium', title: 'Update scheduling constraints' },
  'workload.set-security-context': { risk: 'medium', title: 'Update the security context' },
  'workload.set-strategy': { risk: 'medium', title: 'Update the rollout strategy or termination settings' },
  'workload.roll-back': { risk: 'medium', title: 'Roll back to the last healthy revision' },
  'workload.restart': { risk: 'low', title: 'Restart the workload' },
  'workload.scale': { risk: 'medium', title: 'Scale the workload' },
  'rollout.resume': { risk: 'medium', title: 'Resume a paused rollout' },
  'rollout.pause': { risk: 'medium', title: 'Pause a rollout' },
  'service.set-selector': { risk: 'high', title: 'Update the Service selector' },
  'service.set-port': { risk: 'high', title: 'Update a Service port' },
  'service.set-traffic': { risk: 'high', title: 'Update the Service traffic policy' },
  'ingress.set-backend': { risk: 'high', title: 'Update the backend or class of an Ingress or route' },
  'configuration.set-value': { risk: 'high', title: 'Correct a value in a ConfigMap or configuration object' },
  'autoscaler.update': { risk: 'high', title: 'Update the autoscaler target or replica limits' },
  'pdb.update': { risk: 'high', title: 'Update a PodDisruptionBudget' },
  'quota.set-limits': { risk: 'high', title: 'Update a ResourceQuota or LimitRange' },
  'network-policy.set-peers': { risk: 'critical', title: 'Allow the blocked traffic in a NetworkPolicy' },
  'job.set-fields': { risk: 'medium', title: 'Update the schedule or deadlines of a Job or CronJob' },
  'job.recreate': { risk: 'medium', title: 'Recreate the Job' },
  'job.suspend': { risk: 'medium', title: 'Suspend a running Job' },
  'cron.suspend': { risk: 'medium', title: 'Suspend a CronJob' },
  'cron.resume': { risk: 'medium', title: 'Resume a CronJob' },
  'pod.delete': { risk: 'low', title: 'Delete a pod so that its controller recreates it' },
  'pod.evict': { risk: 'low', title: 'Evict a pod' },
  'node.cordon': { risk: 'high', title: 'Cordon a node' },
  'node.uncordon': { risk: 'high', title: 'Uncordon a node' },
  'node.drain': { risk: 'critical', title: 'Drain a node' },
  'pvc.expand': { risk: 'high', title: 'Expand a PersistentVolumeClaim' },
  'pvc.recreate': { risk: 'high', title: 'Create a replacement PersistentVolumeClaim' },
  'reference.create': { risk: 'critical', title: 'Create the referenced object' },
  'role.grant': { risk: 'critical', title: 'Grant the missing permission' },
  'secret.rotate': { risk: 'critical', title: 'Rotate a credential or certificate' },
  'webhook.set-policy': { risk: 'critical', title: 'Update an admission webhook' },
  escalate: { risk: 'low', title: 'Escalate to the owning team' },
} as const satisfies Readonly<Record<string, { risk: Risk; title: string }>>;
/** The id of an action that an analyzer can recommend. */
export type RecommendedActionId = keyof typeof recommendedActions;
