/** The `client.id` of the console's own clients. */
export const CONSOLE_CLIENT_ID = 'samsa-console'
