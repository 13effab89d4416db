// The description of an alert with an assumed cluster began with a note on that, which is now derived.

import type { Alert } from '../../../contracts/alerts/alert.ts';
import { convertBody, type Migration } from '../migration.ts';

function removeNote(record: { alert: Alert }): object {
  const { description: text = '', ...alert } = record.alert;
  const note = /^The alert names (?:no cluster, .*|(\S+)\. Cluster .*)\n?/.exec(text);
  if (!alert.isClusterAssumed || note === null) return record;
  const [description, namedCluster] = [text.slice(note[0].length), note[1]];
  return { ...record, alert: { ...alert, ...(description && { description }), ...(namedCluster && { namedCluster }) } };
}

export const migrateAlerts: Migration = { ALERT: convertBody(removeNote) };
