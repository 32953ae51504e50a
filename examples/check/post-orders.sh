#!/bin/sh
# Posts four orders, and prints the id of each one that the service has acknowledged.
for id in o1 o2 o3 o4; do
  curl -fs --noproxy '*' -o /dev/null -d "{\"id\":\"$id\"}" "http://127.0.0.1:${PORT:-3000}/orders" && echo "$id"
done
