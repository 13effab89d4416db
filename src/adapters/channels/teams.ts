import type { ChannelMessage } from '../../contracts/channels/delivery.ts';
import { type Driver, isForChat, parseSecureUrl, postJson, splitFacts } from './driver.ts';

/** Unlike a TextBlock or FactSet, a TextRun is not Markdown. Workflows turns `<at>` into a mention wherever it is. */
const textRun = (text: string, style: object = {}) => ({
  type: 'TextRun',
  text: text.replace(/<(?=\s*\/?at\b)/gi, '‹'),
  ...style,
});
const paragraph = (...inlines: object[]) => ({ type: 'RichTextBlock', spacing: 'Small', inlines });
const renderFact = ({ label, value }: ChannelMessage['facts'][number]) =>
  paragraph(textRun(`${label}: `, { weight: 'Bolder' }), textRun(value));

function renderCard({ title, facts, change, links, event }: ChannelMessage) {
  const { before, after } = splitFacts(facts);
  return {
    type: 'AdaptiveCard',
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    version: '1.4',
    msteams: { width: 'Full' },
    body: [
      paragraph(textRun(title, { weight: 'Bolder', size: 'Medium' })),
      ...before.map(renderFact),
      ...(change && event !== 'approval_updated' ? [paragraph(textRun(change, { fontType: 'Monospace' }))] : []),
      ...after.map(renderFact),
    ],
    actions: links.map(({ label, url }) => ({ type: 'Action.OpenUrl', title: label, url })),
  };
}

/** Posts an Adaptive Card to the Workflows webhook whose URL is the token. Cards cannot be edited, so outcomes get their own. */
export const sendToTeams: Driver<'teams'> = async ({ token, message }) => {
  const isStillOpen = message.event === 'approval_updated' && message.approval?.status === 'pending';
  if (!isForChat(message) || isStillOpen) return undefined;
  const attachment = {
    contentType: 'application/vnd.microsoft.card.adaptive',
    contentUrl: null,
    content: renderCard(message),
  };
  await postJson(parseSecureUrl(token), JSON.stringify({ type: 'message', attachments: [attachment] }));
  return {};
};
