import type { SlackApp } from '../../contracts/channels/slack.ts';

/**
 * Builds the manifest from which Slack creates the app.
 *
 * @param siteUrl - The server's public URL. Without it, the app uses Socket Mode.
 */
export function buildSlackManifest({ tenant, credential }: SlackApp, siteUrl?: string) {
  const url = siteUrl && `${siteUrl.replace(/\/$/, '')}/slack/${tenant}/${credential}`;
  return {
    display_information: { name: 'Mendgate', description: 'Review and approve fixes for incidents' },
    features: { bot_user: { display_name: 'Mendgate' } },
    oauth_config: { scopes: { bot: ['chat:write', 'app_mentions:read'] } },
    settings: {
      event_subscriptions: { bot_events: ['app_mention'], ...(url && { request_url: `${url}/events` }) },
      interactivity: { is_enabled: true, ...(url && { request_url: url }) },
      socket_mode_enabled: !siteUrl,
    },
  };
}
