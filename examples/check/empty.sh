#!/bin/sh
# Deletes the tables orders and outbox, and creates them again.
psql --no-psqlrc --quiet --dbname "${DATABASE_URL:?}" --command '
  DROP TABLE IF EXISTS orders, outbox;
  CREATE TABLE orders (id text PRIMARY KEY);
  CREATE TABLE outbox (id bigserial PRIMARY KEY, key text NOT NULL, value text NOT NULL)'
