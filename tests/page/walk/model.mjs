// The reference model of what one user has not read.

export const USER = "jonas";

/**
 * `label` is the unique first word of the text. `thread` is the thread that the message starts or replies in.
 * @typedef {{label: string, seq: number, author: string, room: Room, thread: Thread, is_mention?: boolean,
 *   is_alert?: boolean, is_thread_only?: boolean, is_deleted?: boolean, is_in_inbox?: boolean, is_read?: boolean}} Message
 */

/** Messages that are counted together. */
export class Timeline {
  name = "";
  /** @type {Message[]} */
  messages = [];

  /** @returns {Message[]} The messages that can be unread. */
  get counted() {
    return this.messages.filter(({ author, is_deleted }) => author !== USER && !is_deleted);
  }

  /** @returns {Message[]} */
  get unread() {
    return this.counted.filter(({ is_read }) => !is_read);
  }

  /** Reads all messages. */
  read() {
    for (const message of this.messages) message.is_read = true;
  }

  /** @param {number} seq The first of the messages that become unread. */
  mark_unread(seq) {
    for (const message of this.messages) message.is_read &&= message.seq < seq;
  }
}

/** Its `messages` are the replies that stay in the thread. */
export class Thread extends Timeline {
  is_followed = false;

  /** @param {Message} root */
  constructor(root) {
    super();
    this.root = root;
    this.room = root.room;
    this.name = `thread ${root.label} in ${root.room.name}`;
  }
}

export class Room extends Timeline {
  /**
   * @param {number} id
   * @param {string} name For a direct conversation, `@` and the other user.
   * @param {boolean} is_public
   */
  constructor(id, name, is_public) {
    super();
    this.id = id;
    this.name = name;
    this.is_public = is_public;
    this.is_direct = name.startsWith("@");
  }

  /** @returns {Thread[]} The threads with replies. */
  get threads() {
    return [...new Set(this.messages.map(({ thread }) => thread))].filter(({ messages }) => messages.length);
  }

  /** @returns {Message[]} */
  get unread_replies() {
    return this.threads.flatMap(({ unread }) => unread);
  }

  /** @returns {number} */
  get for_user() {
    return this.unread.filter(({ is_mention }) => is_mention || this.is_direct).length + this.unread_replies.length;
  }
}

export class Model {
  /** @type {Room[]} */
  rooms = [];
  /** By label. @type {Map<string, Message>} */
  messages = new Map();

  /** @returns {number} It changes whenever a message is posted, deleted or read. */
  get changes() {
    return [...this.messages.values()].reduce((sum, it) => sum + 1 + Boolean(it.is_deleted) + Boolean(it.is_read), 0);
  }

  /** @returns {Thread[]} */
  get threads() {
    return this.rooms.flatMap(({ threads }) => threads);
  }

  /** @returns {Thread[]} Those that have a reply, in the thread or also in the room. */
  get followed_threads() {
    const replies = [...this.messages.values()].filter((it) => it.thread.root !== it && !it.is_deleted);
    return [...new Set(replies.map(({ thread }) => thread))].filter((it) => it.is_followed || it.room.is_direct);
  }

  /** @returns {Thread[]} */
  get unread_threads() {
    return this.threads.filter(({ unread }) => unread.length);
  }

  /** @returns {Message[]} */
  get unread_in_inbox() {
    return [...this.rooms, ...this.threads].flatMap(({ unread }) => unread).filter(({ is_in_inbox }) => is_in_inbox);
  }

  /**
   * @param {number} room_id
   * @param {number} [root]
   * @returns {Timeline | undefined}
   */
  timeline(room_id, root) {
    const room = this.rooms.find(({ id }) => id === room_id);
    return root ? room?.messages.find(({ seq }) => seq === root)?.thread : room;
  }

  /**
   * @param {Omit<Message, "thread"> & {thread?: Thread}} message
   * @returns {Message}
   */
  add(message) {
    const { room, author, is_mention, is_alert, is_thread_only } = message;
    const thread = (message.thread ??= new Thread(message));
    if (author === USER || is_mention) thread.is_followed = true;
    const is_for_user = thread.is_followed || room.is_direct;
    message.is_in_inbox = author !== USER && (is_for_user || is_alert);
    (is_thread_only ? thread : room).messages.push(message);
    message.is_read = is_thread_only && !is_for_user;
    this.messages.set(message.label, message);
    return message;
  }
}
