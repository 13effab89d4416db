import type { Alert } from '../../contracts/alerts/alert.ts';

/** A mapping that ships with Mendgate. It converts a monitor's payload to the `generic` format. */
interface NamedMapping {
  /** Dotted paths that together identify the monitor's payloads. They only select the mapping to suggest. */
  fields: string[];
  /** CEL over `payload`. An empty list skips the message. */
  expression: string;
}

/**
 * For the notification commands in the guide. A service check is labeled `check`, because `service` names an application.
 * No recovery is sent while a check flaps, so the end of flapping can also fire or resolve the alert.
 *
 * @see Nagios Core, "Standard Macros" and "Notifications"; Icinga 2, "Monitoring Basics", runtime macros.
 */
const nagios: NamedMapping = {
  fields: ['notification_type', 'host_name', 'state'],
  expression: `!(payload.notification_type in ["PROBLEM", "RECOVERY", "ACKNOWLEDGEMENT", "FLAPPINGSTOP", "FLAPPINGEND"])
    ? dyn([])
    : dyn({
      "id": payload.host_name + "!" + payload.?service_name.orValue(""),
      "title": payload.?service_name.orValue("") == ""
        ? "Host " + payload.host_name + " is down"
        : payload.service_name + " on " + payload.host_name,
      "status": payload.state in ["OK", "UP"] ? "resolved"
        : payload.notification_type == "ACKNOWLEDGEMENT" ? "acknowledged"
        : payload.state == "UNKNOWN" ? "no-data" : "firing",
      "severity": payload.state in ["CRITICAL", "DOWN"] ? "critical" : "medium",
      "description": payload.?output.orValue(""),
      "changedAt": payload.?timestamp.orValue(""),
      "host": payload.host_name,
      "check": payload.?service_name.orValue(""),
      "labels": payload.?labels.orValue("")
    })`,
};

const mappings = {
  /**
   * For the connector body in the guide. `alert.id` names the group, such as a host, and is unique only within a rule.
   *
   * @see Kibana, "Rule action variables".
   */
  elastic: {
    fields: ['rule.id', 'alert.actionGroup'],
    expression: `{
      "id": payload.rule.id + "/" + payload.alert.id,
      "title": payload.rule.name,
      "status": payload.alert.actionGroup == "recovered" ? "resolved"
        : payload.alert.actionGroup.endsWith("nodata") ? "no-data" : "firing",
      "description": payload.?context.?reason.orValue("") != ""
        ? payload.context.reason
        : payload.?context.?message.orValue(""),
      "changedAt": payload.?date.orValue(""),
      "link": payload.rule.?url.orValue(""),
      "group": payload.alert.id,
      "tags": payload.rule.?tags.orValue(""),
      "labels": payload.?labels.orValue("")
    }`,
  },
  /**
   * Graylog sends no recovery. Events of one definition are told apart by their key and grouping fields.
   *
   * @see Graylog, "HTTP Notification".
   */
  graylog: {
    fields: ['event_definition_id', 'event.message'],
    expression: `payload.event_definition_id == "this-is-a-test-notification" ? dyn([]) : dyn({
      "id": payload.event_definition_id + "/" + (payload.event.?key.orValue(null) == null ? "" : payload.event.key) + "/"
        + payload.event.?group_by_fields.orValue({}).map(name, string(payload.event.group_by_fields[name])).join("|"),
      "title": payload.event_definition_title,
      "severity": ["low", "low", "medium", "high", "critical"][int(payload.event.?priority.orValue(2.0))],
      "description": payload.event.message,
      "changedAt": payload.event.?timestamp.orValue(""),
      "tags": payload.event.?group_by_fields.orValue({}),
      "labels": payload.event.?fields.orValue({})
    })`,
  },
  icinga: nagios,
  nagios,
  /** @see Pingdom, "State change webhooks". Transaction checks use SUCCESS and FAILING. */
  pingdom: {
    fields: ['check_id', 'current_state'],
    expression: `{
      "id": payload.check_id,
      "title": payload.check_name,
      "status": payload.current_state in ["UP", "SUCCESS"] ? "resolved" : "firing",
      "severity": payload.?importance_level.orValue(""),
      "description": payload.?long_description.orValue(payload.?description.orValue("")),
      "changedAt": payload.?state_changed_timestamp.orValue(""),
      "target": payload.?check_params.?hostname.orValue(""),
      "tags": payload.?tags.orValue([])
    }`,
  },
  /**
   * A heartbeat's status is 0 (down), 1 (up), 2 (pending) or 3 (maintenance). Tests and expiry warnings have no heartbeat.
   *
   * @see Uptime Kuma, server/notification-providers/webhook.js and src/util.ts.
   */
  'uptime-kuma': {
    fields: ['heartbeat.status', 'monitor.name'],
    expression: `payload.?heartbeat.orValue(null) == null
      ? (payload.msg.endsWith(" Testing") ? dyn([]) : dyn({ "title": payload.msg, "severity": "medium" }))
      : int(payload.heartbeat.status) > 1 ? dyn([]) : dyn({
        "id": payload.monitor.id,
        "title": payload.monitor.name,
        "status": int(payload.heartbeat.status) == 1 ? "resolved" : "firing",
        "description": payload.heartbeat.?msg.orValue(""),
        "changedAt": payload.heartbeat.?time.orValue("") + "Z",
        "monitor_type": payload.monitor.?type.orValue(""),
        "target": payload.monitor.?url.orValue(null) in [null, "https://"]
          ? payload.monitor.?hostname.orValue("")
          : payload.monitor.url,
        "tags": payload.monitor.?tags.orValue([])
      })`,
  },
  /**
   * `alertType` is 1 (down), 2 (up) or 3 (a certificate or domain expires), which has no recovery.
   *
   * @see UptimeRobot, the variables of the webhook integration.
   */
  uptimerobot: {
    fields: ['monitorID', 'alertType'],
    expression: `{
      "id": string(payload.monitorID) + (int(payload.alertType) > 2 ? "/expiry" : ""),
      "title": payload.monitorFriendlyName + (int(payload.alertType) > 2 ? " expires soon" : ""),
      "status": int(payload.alertType) == 2 ? "resolved" : int(payload.alertType) > 2 ? "" : "firing",
      "description": payload.?alertDetails.orValue(""),
      "changedAt": payload.?alertDateTime.orValue(""),
      "target": payload.?monitorURL.orValue("")
    }`,
  },
  /**
   * For the media type in the guide. In a recovery, `{EVENT.ID}` is still that of the problem.
   *
   * @see Zabbix, "Webhook" and "Supported macros".
   */
  zabbix: {
    fields: ['event_id', 'event_value'],
    expression: `{
      "id": payload.event_id,
      "title": payload.event_name,
      "status": string(payload.event_value) == "0" ? "resolved" : "firing",
      "severity": {"0": "low", "1": "low", "2": "medium", "3": "medium", "4": "high", "5": "critical"}
        [?string(payload.?event_nseverity.orValue(""))].orValue(""),
      "description": payload.?alert_message.orValue(""),
      "host": payload.?host_name.orValue(""),
      "tags": payload.?event_tags.orValue([]).map(item, [item.tag, item.value])
    }`,
  },
} satisfies Record<string, NamedMapping>;

/** The mappings that a webhook can select by name. No name is a valid CEL expression over `payload`. */
export const namedMappings: ReadonlyMap<string, NamedMapping> = new Map(Object.entries(mappings));

/** The names, as a list for help texts. */
export const mappingNames = [...namedMappings.keys()].join(', ');

/** Says what it means that an alert's fields were guessed, and how to have them read exactly. */
export const explainGuess = ({ mapping }: NonNullable<Alert['guess']>, webhook = 'ID'): string =>
  `the payload has an unknown format, so its fields were guessed. The alert does not resolve by itself, and every fix needs approval. To read it exactly, run \`mendgate webhooks update ${webhook} --mapping ${mapping ?? 'NAME_OR_FILE'}\``;
