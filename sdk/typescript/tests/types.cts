// The types serve CommonJS too.

import { type DevServer } from 'quorate/testing';

export const inboxOf = (node: DevServer) => node.client.listInbox().toArray();
