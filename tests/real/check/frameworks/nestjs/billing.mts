/** A billing service with NestJS. Its argument is `no-await` or `await`. */
import { Controller, Inject, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import {
  type ClientKafkaProxy,
  ClientsModule,
  Ctx,
  EventPattern,
  type KafkaContext,
  type MicroserviceOptions,
  Payload,
  Transport,
} from '@nestjs/microservices'
import { lastValueFrom } from 'rxjs'

const client = { clientId: 'billing', brokers: [process.env['KAFKA_BROKER']!] }

@Controller()
class BillingController {
  constructor(@Inject('KAFKA') private readonly kafka: ClientKafkaProxy) {}

  async onModuleInit() {
    await this.kafka.connect()
  }

  @EventPattern<string>('orders')
  async bill(@Payload() order: { id: string; cents: number }, @Ctx() context: KafkaContext) {
    const value = { order: order.id, cents: order.cents }
    const sent = this.kafka.emit('invoices', { key: context.getMessage().key, value })
    if (process.argv[2] === 'await') await lastValueFrom(sent)
  }
}

@Module({
  imports: [
    ClientsModule.register([
      { name: 'KAFKA', transport: Transport.KAFKA, options: { client, producerOnlyMode: true } },
    ]),
  ],
  controllers: [BillingController],
})
class BillingModule {}

const app = await NestFactory.createMicroservice<MicroserviceOptions>(BillingModule, {
  transport: Transport.KAFKA,
  options: { client, consumer: { groupId: 'billing' }, subscribe: { fromBeginning: true } },
})
await app.listen()
