/**
 * Lets NATS permissions prove who sent a message: the subject names the sender, and the receiver drops
 * a message whose header names another. Nodes also listen on plain subjects, which are the default.
 */

import type { ConnectLane, NatsMessage } from './connection.ts'
import { readSenderId } from './prefix.ts'
import { isBelowNode, senderInSubject, withSender } from './subjects.ts'

type Deliver = (message: NatsMessage) => void

type Options = {
  clusterId: string
  /** The id to put in subjects. If undefined, this node publishes plain subjects. */
  senderId: number | undefined
}

export const withSenders =
  (connect: ConnectLane, { clusterId, senderId }: Options): ConnectLane =>
  (state) => {
    const connection = connect(state)
    /** A retried subscription must not get a second `from` subject. */
    const subscribed = new WeakSet<Deliver>()
    let hasWarned = false

    function subscribe(subject: string, deliver: Deliver): void {
      subscribed.add(deliver)
      connection.subscribe(subject, deliver)
    }

    function isGenuine({ subject, data, reply }: NatsMessage): boolean {
      const sender = senderInSubject(subject)
      // With a foreign reply subject, the sender could make this node respond to a third node.
      const repliesToSender = reply === '' || isBelowNode(reply, clusterId, sender)
      if (readSenderId(data) === sender && repliesToSender) return true
      if (!hasWarned)
        state.onTrouble(`dropping messages of node ${sender} that name another sender`)
      hasWarned = true
      return false
    }

    return {
      ...connection,
      subscribe(subject, deliver) {
        const isNew = !subscribed.has(deliver)
        subscribe(subject, deliver)
        if (!isNew) return
        subscribe(withSender(subject, '*'), (message) => {
          if (isGenuine(message)) deliver(message)
        })
      },
      publish:
        senderId === undefined
          ? connection.publish
          : (subject, ...rest) => connection.publish(withSender(subject, senderId), ...rest),
    }
  }
