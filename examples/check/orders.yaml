topics:
  orders:
    partitions: 2
    records:
      - { key: ada, value: { id: o1, cents: 1200 } }
      - { key: grace, value: { id: o2, cents: 450 } }
      - { key: ada, value: { id: o3, cents: 9900 } }
  invoices: 2
