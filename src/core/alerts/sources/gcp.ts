import { parseUntrustedJson } from '../../platform/common/parse-json.ts';
import { alertLimits } from '../normalize.ts';
import { type AlertDraft, type AlertState, defineSource, testNotification } from './draft.ts';
import { Fields } from './fields.ts';

const states: Record<string, AlertState> = { open: 'firing', acknowledged: 'acknowledged', closed: 'resolved' };

/**
 * Parses Google Cloud Monitoring notifications (schema 1.1 and 1.2), sent directly or by a Pub/Sub push subscription.
 *
 * @see https://cloud.google.com/monitoring/support/notification-options
 */
export const gcp = defineSource('gcp', (envelope) => {
  const data = envelope.text('message.data');
  const payload = data ? new Fields(parseUntrustedJson(Buffer.from(data, 'base64'), alertLimits)) : envelope;
  if (payload.text('version') === 'test') return testNotification;
  const incident = payload.at('incident');
  const state = incident.choice(states, 'state');
  return {
    id: incident.required('incident_id'),
    state,
    oneShot: incident.has('condition.conditionMatchedLog'),
    title: incident.text('policy_name', 'condition_name', 'summary'),
    description: [incident.text('summary'), incident.text('documentation.content', 'documentation')].join('\n'),
    severity: incident.text('severity'),
    labels: {
      metric: incident.text('metric.type'),
      condition: incident.text('condition_name'),
      ...incident.tags(
        'policy_user_labels',
        'metadata.user_labels',
        'metadata.system_labels',
        'resource.labels',
        'metric.labels',
      ),
    },
    resource: findManagedResource(incident),
    startedAt: incident.time('started_at'),
    changedAt: incident.time(state === 'resolved' ? 'ended_at' : 'started_at'),
    link: incident.text('url'),
  };
});

/** Returns the monitored resource, unless it may be in Kubernetes. */
function findManagedResource(incident: Fields): AlertDraft['resource'] {
  const type = incident.text('resource.type');
  const name = incident.text('resource_display_name', 'resource.labels.service_name', 'resource_name');
  if (!type || !name || /^(k8s_|gke_|istio_|prometheus_|generic_|global|uptime_)/.test(type)) return undefined;
  return { kind: type === 'gce_instance' ? 'Host' : `gcp/${type}`, name };
}
