#!/bin/sh
# Prints one line for each stored order.
psql --no-psqlrc --tuples-only --no-align --dbname "${DATABASE_URL:?}" --command 'SELECT id FROM orders'
