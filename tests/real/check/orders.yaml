topics:
  orders:
    partitions: 2
    records:
      - { key: ada, value: { id: o1, cents: 1200 } }
      - { key: grace, value: { id: o2, cents: 450 } }
      - { key: ada, value: { id: o3, cents: 9900 } }
      - { key: alan, value: { id: o4, cents: 300 } }
      - { key: grace, value: { id: o5, cents: 7500 } }
      - { key: ada, value: { id: o6, cents: 80 } }
  invoices: 2
