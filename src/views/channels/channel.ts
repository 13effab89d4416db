import type { ChannelSpec } from '../../contracts/channels/channel.ts';

/** Formats where a channel leads, without secrets. */
export function formatDestination(spec: ChannelSpec): string {
  if (spec.type === 'slack') return spec.conversation;
  return spec.type === 'teams' ? 'Workflows webhook' : spec.url;
}

/** Formats which incidents a channel receives. */
export function formatRouting({ projects, minSeverity, events }: ChannelSpec): string {
  if (events.length === 0) return 'escalation chains only';
  return `${projects.join(', ') || 'all projects'}, severity ${minSeverity} or higher`;
}
