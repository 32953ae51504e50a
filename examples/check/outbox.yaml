topics:
  orders: 2
check:
  command: node outbox.js
  drive: ./post-orders.sh
  proxy: DATABASE_URL
  before: ./empty.sh
  result: ./rows.sh
